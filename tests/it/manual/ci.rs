//! The scripts of CI and the configuration of Cargo keep builds short and quiet.

use std::fs;
use std::path::Path;
use std::process::Command;

use glomer_test_support::stdout;

use super::readme::read;

/// These settings are part of the identity of a build, so a script that sets one builds everything again.
/// A runner, which sets `CI`, has no other build.
#[test]
fn the_scripts_share_their_builds_with_plain_cargo_commands() {
    let is_setting = |line: &&str| {
        ["CARGO_INCREMENTAL", "CARGO_PROFILE_", "RUSTFLAGS"]
            .iter()
            .any(|name| line.contains(name))
    };

    // The script changes the folder `target` beside its own folder, so it runs as if it were elsewhere.
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("ci-common/.ci");
    fs::create_dir_all(&folder).unwrap();
    // It would also install a missing Python.
    Command::new("python3").arg("-V").output().unwrap();
    for (ci, expected) in [("", None), ("true", Some("CARGO_INCREMENTAL=0"))] {
        let output = Command::new("bash")
            .args(["-c", &(read(".ci/common") + "env")])
            .arg(folder.join("run"))
            .env_clear()
            .env("PATH", std::env::var_os("PATH").unwrap())
            .env("CI", ci)
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
        let variables = stdout(&output);
        let settings = Vec::from_iter(variables.lines().filter(is_setting));
        assert_eq!(settings, expected.as_slice());
        assert!(
            variables.lines().any(|line| line == format!("CI={ci}")),
            "{variables}"
        );
    }
}

/// trybuild copies these profiles into a workspace that lacks most packages, and Cargo warns about each.
#[test]
fn the_profiles_of_the_manifest_name_no_package() {
    let manifest = read("Cargo.toml");
    for table in manifest
        .lines()
        .filter(|line| line.starts_with("[profile."))
    {
        let names_none = !table.contains(".package") || table.ends_with(r#"."*"]"#);
        assert!(names_none, "move {table} to .cargo/config.toml");
    }
}
