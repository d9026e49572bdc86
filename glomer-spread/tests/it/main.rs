//! Tests of `Spread`: cost, speed, faults and restarts.

mod budget;
mod disk;
mod faults;
mod healing;
mod inexact;
mod long_values;
mod node_list;
mod panics;
mod part;
mod several;
