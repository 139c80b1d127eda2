#!/bin/sh
# Starts its program without exec.
"$@"
