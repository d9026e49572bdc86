#!/bin/sh
# A program for `--always` and `--eventually` that accepts each state.
while read -r _; do echo; done
