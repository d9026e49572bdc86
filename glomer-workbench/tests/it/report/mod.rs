//! The report of a run, its diagrams, and the list of runs that `glomer serve` shows.

mod address;
mod agreement;
mod bars;
mod browser;
mod compare;
mod epilogue;
mod failed_turn;
mod laptop;
mod large;
mod list;
mod messages;
mod page;
mod playback;
mod plots;
mod sample;
mod screen;
mod selection;
mod serve;
mod state;
mod steps;
mod stored;
mod subjects;
mod what_if;
mod zoom;
