//! The node of `docs/how-to/ship-a-protocol.md`, which uses one part twice.

use glomer_runtime::prelude::*;
use latest::Latest;

#[derive(Debug, Default, Parts)]
struct Profile {
    #[part(prefix = "name")]
    name: Latest<String>,
    #[part(prefix = "age")]
    age: Latest<u32>,
}

#[handler("update")]
fn update(profile: &mut Profile, cx: &Context, name: String, age: u32) -> Result<(), Error> {
    profile.name.set(cx, name)?;
    profile.age.set(cx, age)
}

#[handler("show", reply = "text")]
async fn show(profile: &Shared<Profile>, cx: &Context) -> Result<String, Error> {
    let name: String = Latest::refresh(&profile.as_part(), cx).await?;
    let age: u32 = Latest::refresh(&profile.as_part(), cx).await?;
    Ok(format!("{name}, {age}"))
}

fn main() -> std::process::ExitCode {
    glomer_runtime::run::<Profile>()
}

#[cfg(test)]
mod tests {
    use super::*;
    use glomer_runtime::sim::{Cluster, secs};

    #[test]
    fn both_values_reach_all_nodes_and_survive_restarts() {
        let mut cluster = Cluster::<Profile>::new(3).start();
        let name = "Ada".to_owned();
        let age = 36;
        cluster.call("n0", Update { name, age }).unwrap();
        cluster.run_for(secs(1));
        for node in ["n0", "n1", "n2"] {
            cluster.restart(node);
        }
        assert_eq!(cluster.state("n2", |profile| *profile.age.get()), 36);
        assert_eq!(cluster.call("n2", Show {}).unwrap(), "Ada, 36");
        assert!(cluster.disk("n2").value("age.latest").is_some());
    }
}
