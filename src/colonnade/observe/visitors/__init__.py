"""The one judge of what visitors got. Pure: `onhost/steps/visitor_results.py` reads how each request has ended."""
