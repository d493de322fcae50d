//! Debian's Exim, as it is installed, takes any mail from its own host, and bounces what is for another domain. No reply
//! shows that, so Exim itself is asked.

use pitlane_config::MailSettings;
use pitlane_model::settings::mail::{MailTest, MailTestFailure, MailTls};
use tokio::process::Command;

const PROGRAM: &str = "/usr/sbin/exim4";
const EXIT_FOR_UNDELIVERABLE: i32 = 2;

pub(super) async fn ensure_exim_can_deliver(mail: &MailSettings, test: MailTest) -> Result<(), MailTestFailure> {
    if test != MailTest::Recipients || !MailTls::is_loopback_host(&mail.host) || mail.port() != 25 {
        return Ok(());
    }
    // Without Exim, the relay is another program.
    let Ok(output) = Command::new(PROGRAM).args(["-bt", "--"]).args(&mail.to).output().await else { return Ok(()) };
    if output.status.code() != Some(EXIT_FOR_UNDELIVERABLE) {
        return Ok(());
    }

    let printed = String::from_utf8_lossy(&output.stdout);
    let why = printed.lines().find(|line| line.contains("undeliverable")).unwrap_or("it cannot be delivered");
    Err(MailTestFailure::Server(format!(
        "this host's Exim would take the mail and bounce it ({why}); give it a smarthost with dpkg-reconfigure \
         exim4-config, or name another relay"
    )))
}
