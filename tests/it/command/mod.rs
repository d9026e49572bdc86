//! `glomer test` with real processes.

mod environment;
mod logs;
mod machines;
mod options;
mod plain_programs;
mod real_time;
mod replays;
mod same_run;
mod secrets;
mod speed;
mod terminal;
mod time_jump;
mod virtual_time;
