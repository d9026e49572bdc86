#!/bin/sh
# A program for `--always` that accepts each state.
while read -r _; do echo; done
