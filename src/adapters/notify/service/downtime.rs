//! Sets and ends a downtime in a monitoring system. The template first looks up what exists, so a notice that is sent
//! twice sets one downtime.

use std::collections::{BTreeMap, BTreeSet};

use minijinja::value::{Serde, Value as TemplateValue};
use pitlane_model::notice::{Notice, NoticeDowntime};
use pitlane_model::settings::notice_template::NoticeTemplate;
use pitlane_model::time::Time;
use reqwest::Method;
use serde_json::{Value, json};

use super::{ServiceChannel, ServiceChannelError};
use crate::template::{TemplateContext, non_null_value_at};

impl ServiceChannel {
    pub(super) async fn set_or_end_downtime(&self, notice: &Notice) -> Result<(), ServiceChannelError> {
        let NoticeTemplate { service, method, path, body, end, .. } = &self.template;
        let (Some(downtime), Some(end)) = (&notice.downtime, end) else {
            return Err(ServiceChannelError::Setup(format!("this channel only sets downtimes in {service}")));
        };
        let ended = notice.ends.first();
        let key = notice.ends.first().unwrap_or(&notice.id);
        let context = self
            .template_values(notice)
            .with_variable("key", self.incident_key(key))
            .with_variable("downtime", downtime_variables(downtime, notice.at, ended.is_some()));
        let context = self.send_preparatory_requests(context).await?;
        match ended {
            Some(_) => self.send_request(end.method, &end.path, &end.body, &context).await,
            None => self.send_request(*method, path, body, &context).await,
        }
    }

    /// Ends a downtime that does not exist, which tries the address and the login without hiding any alert.
    pub(super) async fn test_downtime_access(&self, notice: &Notice) -> Result<(), ServiceChannelError> {
        let downtime = Some(NoticeDowntime { hosts: BTreeSet::new(), until: notice.at });
        self.set_or_end_downtime(&Notice { ends: vec![notice.id.clone()], downtime, ..notice.clone() }).await
    }

    /// Returns the context with what the responses hold, as `found`.
    async fn send_preparatory_requests(
        &self,
        context: TemplateContext,
    ) -> Result<TemplateContext, ServiceChannelError> {
        let names = self.template.before.iter().flat_map(|request| request.keep.keys());
        let mut found: BTreeMap<&String, Option<Value>> = names.map(|name| (name, None)).collect();
        for request in &self.template.before {
            let so_far = context.clone().with_variable("found", TemplateValue::from(Serde(&found)));
            let method = if request.body.is_some() { Method::POST } else { Method::GET };
            let response =
                self.send_request_returning_response(method, &request.path, request.body.as_deref(), &so_far).await?;
            for (name, pointer) in &request.keep {
                found.insert(name, non_null_value_at(&response, pointer).cloned());
            }
        }
        Ok(context.with_variable("found", TemplateValue::from(Serde(&found))))
    }
}

fn downtime_variables(downtime: &NoticeDowntime, start: Time, is_ending: bool) -> TemplateValue {
    TemplateValue::from(Serde(json!({
        "hosts": downtime.hosts,
        "start": format!("{start:.0}"),
        "end": format!("{:.0}", downtime.until),
        "start_unix": start.as_second(),
        "end_unix": downtime.until.as_second(),
        "is_ending": is_ending,
    })))
}
