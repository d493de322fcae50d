//! Asks at the terminal for each node's BMC.

use pitlane_config::BmcNode;
use pitlane_model::ids::NodeName;

use super::bmc_login::{BmcAddress, BmcTester, LoginFailure, test_bmc_login};
use super::{MonitorSetup, is_valid_password};
use crate::init::terminal::Questions;

const BMC_QUESTION: &str =
    "\nDo the nodes have BMCs (iDRAC, iLO, XClarity, IPMI) with an account for pitlane? Read-only is enough.";
const ADDRESS_HELP: &str =
    "Write https://ADDRESS for Redfish, or ipmi://ADDRESS for IPMI. Enter skips a node, and `end` all the rest.";

pub(super) async fn ask_for_bmcs(
    members: &[&NodeName],
    tester: &dyn BmcTester,
    questions: &mut dyn Questions,
) -> MonitorSetup {
    let mut setup = MonitorSetup::default();
    if !questions.ask_yes_or_no(BMC_QUESTION).await {
        return setup;
    }
    questions.print_line(ADDRESS_HELP);
    let mut last_working: Option<BmcNode> = None;
    for &node in members {
        loop {
            let answer = questions.ask_line(&format!("BMC of {node}: ")).await;
            let address = match (answer.trim(), BmcAddress::parse(&answer)) {
                ("", _) => break,
                ("end", _) => return setup,
                (_, Ok(address)) => address,
                (_, Err(why)) => {
                    questions.print_line(&format!("  That is no BMC address: {why}."));
                    continue;
                }
            };
            let tested = match ask_for_account(address, last_working.as_ref(), questions).await {
                Ok(bmc) => confirm_certificate_and_test_login(node, bmc, tester, questions).await,
                Err(why) => Err(why),
            };
            match tested {
                Ok(bmc) => {
                    questions.print_line("  The login works.");
                    last_working = Some(bmc.clone());
                    setup.bmcs.insert(node.clone(), bmc);
                    break;
                }
                Err(why) => questions.print_line(&format!("  {why}. Try again, or press Enter to skip {node}.")),
            }
        }
    }
    setup
}

async fn ask_for_account(
    address: BmcAddress,
    last_working: Option<&BmcNode>,
    questions: &mut dyn Questions,
) -> Result<BmcNode, String> {
    let default_user = last_working.map_or("pitlane", |bmc| bmc.user.as_str());
    let typed = questions.ask_line(&format!("  User [{default_user}]: ")).await;
    let user = if typed.trim().is_empty() { default_user } else { typed.trim() };
    let last_password = last_working.filter(|bmc| bmc.user == user).map(|bmc| bmc.password.0.as_str());
    let question = if last_password.is_some() { "  Password [the same as before]: " } else { "  Password: " };
    let typed = questions.ask_password(question).await;
    let password = last_password.filter(|_| typed.is_empty()).unwrap_or(&typed);
    if !is_valid_password(password) {
        return Err("The password is empty, or has a control character".to_owned());
    }
    Ok(address.with_account(user, password))
}

async fn confirm_certificate_and_test_login(
    node: &NodeName,
    mut bmc: BmcNode,
    tester: &dyn BmcTester,
    questions: &mut dyn Questions,
) -> Result<BmcNode, String> {
    loop {
        match test_bmc_login(tester, node, bmc.clone()).await {
            Ok(working) => return Ok(working),
            Err(LoginFailure::Other(why)) => return Err(format!("The login failed ({why})")),
            Err(LoginFailure::UntrustedCertificate(fingerprint)) => {
                let question = format!(
                    "  No certificate authority vouches for this BMC. Its certificate has the SHA-256 fingerprint\n    \
                     {fingerprint}\n  Does the BMC's own page show the same?"
                );
                if !questions.ask_yes_or_no(&question).await {
                    return Err("No password was sent".to_owned());
                }
                bmc.fingerprint = Some(fingerprint);
            }
        }
    }
}
