# Slack, in one of two ways:
#   incoming webhook   webhook: https://hooks.slack.com/services/…
#   a bot's token      webhook: https://slack.com/api/chat.postMessage
#                      token_file, and values: {channel: C0123456789}; scope chat:write, the bot is in the channel
service: Slack
headers:
  Authorization: "{% if token is defined %}Bearer {{ token }}{% endif %}"
taken: [{at: "", is: ok}, {at: /ok, is: "true"}]
why: [/error]
# Text from alerts appears only in plain_text; `text` is what a phone shows, and there &, < and > are Slack's own.
body: |
  {
    {% if values.channel is defined %}"channel": {{ values.channel }},{% endif %}
    "text": {{ title|replace("&", "&amp;")|replace("<", "&lt;")|replace(">", "&gt;") }},
    "blocks": [
      {"type": "header", "text": {"type": "plain_text", "emoji": false, "text": {{ title|cut(150) }}}},
      {"type": "section", "text": {"type": "plain_text", "emoji": false, "text": {{ (body or title)|cut(3000) }}}},
      {"type": "context", "elements": [
        {% if link %}{"type": "mrkdwn", "text": {{ "<" ~ link ~ "|Open in pitlane>" }}},{% endif %}
        {"type": "plain_text", "emoji": false, "text": {{ sender }}}]}
    ]
  }
