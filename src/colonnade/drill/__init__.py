"""Drills: a measured load, one fault, and a verdict on what was acknowledged against what was kept.

catalogue → schedule (which servers, when) → run_drill (load, fault, healing) → history → judgement → report.
"""
