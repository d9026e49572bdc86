//! Tests of `Spread`: cost, speed, faults and restarts.

mod budget;
mod cost;
mod disk;
mod faults;
mod healing;
mod inexact;
mod panics;
mod part;
mod several;
mod support;
