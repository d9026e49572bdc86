//! Tests of nodes as real processes, alone and under the `glomer` command.

mod always;
mod causes;
mod clock;
mod cluster;
mod diagrams;
mod disk;
mod doubts;
mod drawing;
mod explained;
mod failing;
mod life;
mod machines;
mod probes;
mod replay;
mod same_run;
mod search;
mod searched;
mod stdio;
mod surroundings;
mod terminal;
mod timeouts;
mod unhandled;
mod verdicts;
mod virtual_time;
mod what_if;
mod why;
