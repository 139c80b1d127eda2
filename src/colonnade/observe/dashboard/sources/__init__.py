"""Where the dashboard's data comes from: SSH, HAProxy's statistics, Prometheus."""
