# Telegram, as a bot (@BotFather makes one) that is in the chat:
#   webhook: https://api.telegram.org
#   token_file                           the bot's token
#   values: {chat: "-1001234567890"}     the chat's id, or @channelname
service: Telegram
path: "/bot{{ token }}/sendMessage"
taken: [{at: /ok, is: "true"}]
why: [/description]
# Without parse_mode a text is shown as it is. The link is a text, too: Telegram refuses a whole message for a button whose
# address it does not like, such as one of an internal network.
body: |
  {"chat_id": {{ values.chat }},
   "text": {{ (title ~ "\n\n" ~ body)|cut(3500) ~ ("\n\n" ~ link if link else "") }},
   "link_preview_options": {"is_disabled": true},
   "disable_notification": {{ urgency != "page" }}}
