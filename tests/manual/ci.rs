//! The scripts of CI check what they claim to, and the configuration of Cargo keeps builds short and quiet.

use std::fs;
use std::path::Path;
use std::process::Command;

use super::readme::read;

/// `--all-targets` leaves out test programs with `test = false`, and overrides `--test`.
#[test]
fn checks_of_all_targets_name_the_other_test_programs_separately() {
    for file in [
        ".ci/run",
        ".ci/macos",
        ".github/workflows/ci.yml",
        ".github/workflows/full.yml",
    ] {
        let checks_them =
            |line: &str| line.contains("--test '*'") && !line.contains("--all-targets");
        assert!(read(file).lines().any(checks_them), "{file}");
    }
}

/// These settings are part of the identity of a build, so a script that sets one builds everything again.
/// A runner, which sets `CI`, has no other build.
#[test]
fn the_scripts_share_their_builds_with_plain_cargo_commands() {
    let is_setting = |line: &&str| {
        ["CARGO_INCREMENTAL", "CARGO_PROFILE_", "RUSTFLAGS"]
            .iter()
            .any(|name| line.contains(name))
    };
    assert_eq!(read(".ci/run").lines().find(is_setting), None);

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
        let variables = String::from_utf8(output.stdout).unwrap();
        let settings = Vec::from_iter(variables.lines().filter(is_setting));
        assert_eq!(settings, expected.as_slice());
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

#[test]
fn the_hosted_check_compares_compiler_messages_with_the_rust_that_recorded_them() {
    let check = read(".github/workflows/ci.yml");
    let (_, rest) = check.split_once("RUSTUP_TOOLCHAIN: \"").unwrap();
    let (version, _) = rest.split_once('"').unwrap();
    assert!(version.starts_with("1."), "{version}");

    let recorded = format!("const RECORDED_WITH: &str = \"{version}\";");
    assert!(read("tests/ui/main.rs").contains(&recorded), "{version}");
    assert!(read(".ci/run").contains("UI_WHOLE_TEXT=1 timed run_tests"));
}

#[test]
fn each_alias_of_the_command_passes_its_name_and_shows_what_it_compiles() {
    let config = read(".cargo/config.toml");
    let aliases = config
        .lines()
        .filter_map(|line| line.split_once(" = \"run "));
    let aliases = Vec::from_iter(aliases);
    assert_eq!(aliases.len(), 2);
    for (name, options) in aliases {
        assert!(
            options.contains(&format!("GLOMER_ALIAS='{name}'")),
            "{name}"
        );
        assert!(!options.contains("--quiet"), "{name}");
    }
}
