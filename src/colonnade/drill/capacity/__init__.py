"""The drill `capacity`: how many requests a second the site carries, also with one server lost.

run → offer (one rate) → ramp (the next rate) → bottleneck → loss (which server) → answer → report.
"""
