//! Asks at the terminal for each node's BMC.

use crate::init::unfinished::{Account, UnfinishedRun};
use pitlane_config::BmcNode;
use pitlane_model::ids::NodeName;
use pitlane_model::message::{Message, message};

use super::bmc_login::{BmcAddress, BmcTester, LoginFailure, test_bmc_login};
use super::{MonitorSetup, is_valid_password};
use crate::exit::CliError;
use crate::init::questions::{BMC_ADDRESS, BMC_ADDRESSES, BMC_CERTIFICATE};
use crate::init::terminal::Questions;

pub(super) async fn ask_for_bmcs(
    members: &[&NodeName],
    tester: &dyn BmcTester,
    unfinished: &mut UnfinishedRun,
    questions: &mut dyn Questions,
) -> Result<MonitorSetup, CliError> {
    let mut setup = MonitorSetup::default();
    if !questions.ask_choice(&BMC_ADDRESSES, Message::new()).await {
        return Ok(setup);
    }

    questions.explain(&BMC_ADDRESS);
    let mut last_working: Option<Account> = None;
    for &node in members {
        // It is tried unasked only once, because BMCs lock an account after a few attempts.
        let mut untried = unfinished.bmc_accounts.get(node).or(last_working.as_ref()).cloned();
        loop {
            let answer = questions.ask_line(&format!("{} {node}", BMC_ADDRESS.prompt), None).await?;
            let addresses = match (answer.as_str(), BmcAddress::parse_with_any_protocol(&answer)) {
                ("", _) => break,
                ("end", _) => return Ok(setup),
                (_, Ok(addresses)) => addresses,
                (_, Err(why)) => {
                    questions.print_line(message!("  That is no BMC address: {why}."));
                    continue;
                }
            };
            let account = match untried.take() {
                Some(account) => account,
                None => ask_for_account(last_working.as_ref(), questions).await?,
            };

            match find_working_address(node, addresses, &account, tester, questions).await {
                Ok(bmc) => {
                    let protocol = if bmc.redfish.is_some() { "Redfish" } else { "IPMI" };
                    questions.print_line(message!("  The login of {} works, by {protocol}.", account.user));
                    unfinished.bmc_accounts.insert(node.clone(), account.clone());
                    unfinished.save()?;
                    last_working = Some(account);
                    setup.bmcs.insert(node.clone(), bmc);
                    break;
                }
                Err(why) => questions.print_line(message!("  {why}. Try again, or press Enter to skip {node}.")),
            }
        }
    }
    Ok(setup)
}

async fn ask_for_account(last_working: Option<&Account>, questions: &mut dyn Questions) -> Result<Account, CliError> {
    let proposal = last_working.map_or("pitlane", |account| account.user.as_str());
    let user = questions.ask_line("  User", Some(proposal)).await?;

    let last_password = last_working.filter(|account| account.user == user).map(|account| account.password.clone());
    let prompt = if last_password.is_some() { "  Password [the same as before]" } else { "  Password" };
    let typed = questions.ask_password(prompt).await?;
    let password = last_password.filter(|_| typed.is_empty()).unwrap_or(typed);
    Ok(Account { user, password })
}

/// Goes on to the next address only if one does not answer in its protocol.
async fn find_working_address(
    node: &NodeName,
    addresses: Vec<BmcAddress>,
    account: &Account,
    tester: &dyn BmcTester,
    questions: &mut dyn Questions,
) -> Result<BmcNode, String> {
    if !is_valid_password(&account.password) {
        return Err("The password is empty, or has a control character".to_owned());
    }

    let mut failures = Vec::new();
    for address in addresses {
        let mut bmc = address.with_account(&account.user, &account.password);
        loop {
            match test_bmc_login(tester, node, bmc.clone()).await {
                Ok(working) => return Ok(working),
                Err(LoginFailure::Refused(why)) => return Err(format!("The login failed ({why})")),
                Err(LoginFailure::Other(why)) => {
                    failures.push(why);
                    break;
                }
                Err(LoginFailure::UntrustedCertificate(fingerprint)) => {
                    if !questions.ask_choice(&BMC_CERTIFICATE, message!("    {fingerprint}")).await {
                        return Err("No password was sent".to_owned());
                    }
                    bmc.fingerprint = Some(fingerprint);
                }
            }
        }
    }
    Err(format!("The login failed ({})", failures.join("; ")))
}
