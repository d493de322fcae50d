//! Sets up letters to customers: their list, and the channels to them.

use std::sync::Arc;

use pitlane_cli::CliError;
use pitlane_config::ClusterConfig;
use pitlane_model::customers::{CustomerRoute, Letterhead};
use pitlane_ports::LetterPorts;

use super::customer_list::CustomerListSource;
use super::{ClusterContext, notify};

/// Sets up letters to customers; `None` if no customers are configured.
///
/// # Errors
/// The configuration is invalid.
pub(crate) fn build_letter_ports(
    config: &ClusterConfig,
    context: &ClusterContext,
) -> Result<Option<Arc<LetterPorts>>, CliError> {
    let (Some(settings), Some(public), Some(source)) =
        (&config.customers, &config.public, CustomerListSource::from_config(config, context.is_long_running())?)
    else {
        return Ok(None);
    };
    let test_to = settings.mail.first().and_then(|channel| {
        let own = config.notify.channels.get(channel)?.smtp.as_ref()?.to.first();
        Some(CustomerRoute { channel: channel.clone(), address: settings.test_to.as_ref().or(own)?.clone() })
    });
    // Use the Proxmox token as the secret for the links in letters. Every instance has the token, and customers never
    // see it. Links that were already sent stay valid if the token changes.
    let secret = config.proxmox.as_ref().map_or("", |proxmox| proxmox.api_token()).to_owned();
    let letterhead = Letterhead { provider: public.to_provider(), texts: config.texts.clone(), secret };
    let channels = notify::build_customer_channels(config)?;
    let records = context.stored.records.clone();
    source.keep_copy_current();
    Ok(Some(Arc::new(LetterPorts { customers: Box::new(source), channels, records, letterhead, test_to })))
}
