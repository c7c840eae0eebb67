package wire

// CallContent returns the message that stands for a call. A release without calls shows its text, and so does an export.
func CallContent() *MessageContent {
	return &MessageContent{Text: "📞 I started a call. If you cannot join it, update DeMes.", Activity: &Activity{Kind: &Activity_Call{Call: &Call{}}}}
}

// IsCall reports whether a content stands for a call.
func IsCall(c *MessageContent) bool { return c.GetActivity().GetCall() != nil && c.GetFile() == nil }

// TextOf returns the text of a message as this release shows it.
func TextOf(c *MessageContent) string {
	if IsCall(c) {
		return "Call"
	}
	return c.GetText()
}
