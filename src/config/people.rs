//! Checks `http.people`, the list that says which logins belong to one person.

use std::collections::BTreeMap;

use pitlane_model::people::{AccountProvider, ListedPerson, normalize_login};

use super::section::SectionChecker;

/// Reports a login that could belong to two people, and one that can never match an account.
pub(crate) fn report_people_mistakes(http: &mut SectionChecker) {
    let mut owners: BTreeMap<String, (usize, String)> = BTreeMap::new();
    for i in 0..http.get_list("people").len() {
        let Some(person) = http.get::<ListedPerson>(&format!("people.{i}")) else { continue };
        let name_key = format!("people.{i}.name");
        if AccountProvider::of_login(&person.name).is_some() {
            http.report_mistake(&name_key, "this is a login; write the person's name here, and the login under logins");
        }
        let logins = person.logins.iter().enumerate().map(|(n, login)| (format!("people.{i}.logins.{n}"), login));
        for (key, login) in [(name_key, &person.name)].into_iter().chain(logins) {
            if let Some(text) = describe_misspelt_login(login).filter(|_| *login != person.name) {
                http.report_mistake(&key, text);
            }
            let (owner, owner_name) = owners.entry(normalize_login(login)).or_insert((i, person.name.clone()));
            if *owner != i {
                http.report_mistake(&key, format!("{login} already belongs to {owner_name}; list each login once"));
            }
        }
    }
}

fn describe_misspelt_login(login: &str) -> Option<String> {
    match AccountProvider::of_login(login) {
        Some(AccountProvider::Proxmox) if !login.contains('@') => {
            Some(format!("a Proxmox account needs its realm; write for example {login}@pve"))
        }
        None if login.contains([':', '@']) => Some(format!(
            "{login} names no provider; write an account as proxmox:USER@REALM or oidc:LOGIN, or a token's name without : and @"
        )),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use pitlane_model::people::PersonMatch;

    use crate::{ClusterConfig, load_cluster_config};

    fn load_with_people(people: &str) -> Result<ClusterConfig, String> {
        let dir = tempfile::tempdir().expect("a directory");
        let path = dir.path().join("pitlane.yaml");
        std::fs::write(&path, format!("http:\n  people:\n{people}")).expect("writable");
        load_cluster_config(&path).map_err(|mistakes| mistakes.to_string())
    }

    #[test]
    fn listed_logins_reach_the_two_person_rule() {
        let config = load_with_people("    - {name: alice, logins: ['proxmox:alice@pve', 'oidc:a@example.org']}\n");
        let people = config.expect("valid").rules.people;
        assert_eq!(people.compare(&"proxmox:alice@pve".into(), &"oidc:a@example.org".into()), PersonMatch::Same);
    }

    #[test]
    fn ambiguous_and_misspelt_logins_are_all_reported() {
        let said = load_with_people(
            "    - {name: alice, logins: ['oidc:a', 'alice@pve', 'proxmox:alice']}\n    - {name: bob, logins: ['OIDC:a', Alice]}\n",
        )
        .expect_err("four mistakes");
        for part in ["OIDC:a already belongs to alice", "Alice already belongs", "names no provider", "needs its realm"]
        {
            assert!(said.contains(part), "{part} is not in {said}");
        }
    }
}
