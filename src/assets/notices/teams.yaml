# Microsoft Teams, by the workflow "Send webhook alerts to a channel" (Workflows, trigger "When a Teams webhook request is
# received", for anyone):
#   webhook: the workflow's address, whole
# Teams answers 202 before the workflow runs, so a workflow that fails is not noticed. Do not page through Teams alone.
service: Microsoft Teams
ok: [202]
why: [/error/message]
# A TextRun knows no Markdown. Teams takes 28 KB: long texts are cut, and more than 30 lines are one paragraph.
body: |
  {% set lines = body|cut(8000)|lines|select|list %}
  {"type": "message", "attachments": [{
    "contentType": "application/vnd.microsoft.card.adaptive",
    "contentUrl": null,
    "content": {
      "$schema": "http://adaptivecards.io/schemas/adaptive-card.json",
      "type": "AdaptiveCard",
      "version": "1.2",
      "msteams": {"width": "Full"},
      "body": [
        {"type": "RichTextBlock", "inlines": [
          {"type": "TextRun", "text": {{ title }}, "weight": "Bolder", "size": "Medium",
           "color": {{ "Attention" if urgency == "page" else "Default" }}}]}
        {% for line in lines[:30] + ([lines[30:]|join(" ")] if lines|length > 30 else []) %}
        , {"type": "RichTextBlock", "inlines": [{"type": "TextRun", "text": {{ line }}}]}
        {% endfor %}
        , {"type": "RichTextBlock", "inlines": [{"type": "TextRun", "text": {{ sender }}, "isSubtle": true, "size": "Small"}]}],
      "actions": [{% if link %}{"type": "Action.OpenUrl", "title": "Open in pitlane", "url": {{ link }}}{% endif %}]
    }}]}
