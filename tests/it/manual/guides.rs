//! The guides to tests and to workloads: their blocks form whole programs, whose tests run here.

use super::readme::{blocks, read};

mod write_a_test {
    include!("code/write_a_test.rs");
}

mod write_a_workload {
    use glomer_test::workloads::{Echo, Extended};
    use glomer_test::{Test, faults};

    include!("code/queue.rs");
    include!("code/write_a_workload.rs");

    fn with_kills(workload: impl Workload) -> Test {
        let test = Test::new(workload).nodes(1).concurrency(3);
        test.nemesis(faults::Kill)
            .time_limit(Duration::from_secs(10))
    }

    #[test]
    fn a_forgotten_job_shrinks_to_one_operation() {
        let tests = with_kills(Jobs::default()).run_with(|_| Queue {
            forgets_to_store: true,
            ..Queue::default()
        });
        let why = tests.refused().unwrap().results.why.to_string();
        assert!(why.contains(" is lost"), "{why}");
        assert_eq!(tests.smallest().unwrap().schedule.operations.len(), 1);
    }

    #[handler("echo", reply = "echo", message = QueueEcho)]
    fn echo(_: &Queue, echo: serde_json::Value) -> serde_json::Value {
        echo
    }

    #[test]
    fn an_extended_workload_gets_its_own_session_in_the_final_phase() {
        let test = with_kills(Extended::new(Jobs::default(), Echo, 0.2));
        test.seeds(0..3).run::<Queue>().assert_valid();
    }
}

#[test]
fn each_guide_shows_its_whole_program() {
    for name in ["write-a-test", "write-a-workload"] {
        let page = read(format!("docs/how-to/{name}.md"));
        let program = read(format!(
            "tests/it/manual/code/{}.rs",
            name.replace('-', "_")
        ));
        assert_eq!(blocks(&page, "rust").join("\n"), program, "{name}");
    }
}
