//! Agents that die where few can see it, and machines that are cut off.

use spinglass_testbed::wait_for;

use super::fleet::Fleet;

fn counted(fleet: &Fleet, machine: usize) -> String {
    fleet.says(machine, "table get nmembers --zone /").trim().to_owned()
}

#[test]
fn failures_in_regions_of_one_or_two_machines_are_detected() {
    let Some(fleet) = Fleet::new("deaths", 4) else { return };
    let _first = fleet.agent(1, "--region /usa/ithaca");
    let _second = fleet.agent(2, "--region /usa/ithaca");
    let third = fleet.agent(3, "--region /usa/boston");
    let fourth = fleet.agent(4, "--region /usa/boston");
    for machine in 1..=4 {
        wait_for("all are counted", || counted(&fleet, machine) == "4");
    }
    drop(fourth);
    wait_for("three are left", || counted(&fleet, 1) == "3" && counted(&fleet, 3) == "3");
    drop(third);
    wait_for("two are left", || counted(&fleet, 1) == "2" && counted(&fleet, 2) == "2");
}

#[test]
fn a_machine_whose_link_is_down_reports_its_isolation() {
    let Some(fleet) = Fleet::new("cut", 3) else { return };
    let _agents = [fleet.agent(1, ""), fleet.agent(2, ""), fleet.agent(3, "")];
    for machine in 1..=3 {
        fleet.wait_for_members(machine, 3);
    }
    let link = |state| fleet.namespace(3).ip(&format!("link set eth0 {state}"));
    link("down");
    wait_for("n3 is not ready", || {
        let (code, says) = fleet.http(3, "/readyz");
        code == 503 && says.contains("lost contact")
    });
    assert!(fleet.says(3, "doctor").contains("lost contact"));
    wait_for("the others miss it", || fleet.members(1).len() == 2);
    assert_eq!(fleet.http(1, "/readyz").0, 200);
    link("up");
    wait_for("n3 is ready again", || fleet.http(3, "/readyz").0 == 200);
    for machine in 1..=3 {
        fleet.wait_for_members(machine, 3);
    }
}
