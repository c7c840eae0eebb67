package wording

import "github.com/demes-chat/demes"

// ServerTrust says what a server can learn.
func ServerTrust(s demes.ServerView) string {
	if s.ServesApp {
		return "It serves the browser app, so whoever controls it could take the keys of those who use that, and read the chat."
	}
	return "It sees who writes when, and has no key that opens messages."
}
