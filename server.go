package demes

import (
	"slices"
	"strings"
)

// ServerView describes a server: a keeper that has a name on the web, a mailbox, and links for browsers.
type ServerView struct {
	Keeper    string `json:"keeper" doc:"Its device."`
	Origin    string `json:"origin" doc:"Such as https://chat.example.org."`
	ServesApp bool   `json:"serves_app" doc:"It serves the browser app, or has done so. Whoever controls it can take the keys of those who use that, and so read the chat."`
	InUse     bool   `json:"in_use" doc:"The chat's mailbox is there."`
}

// ServerCheck is one result of a server's test of itself.
type ServerCheck struct {
	Name   string `json:"name"`
	OK     bool   `json:"ok"`
	Detail string `json:"detail"`
	Advice string `json:"advice"`
}

// ServerMailPath begins the path of every mailbox at a server.
const ServerMailPath = "/demes/mail/"

// IsServerRelay reports whether a relay's URL is spelled like a mailbox at a server. That is no reason to trust it.
func IsServerRelay(url string) bool {
	_, rest, _ := strings.Cut(url, "://")
	at := strings.IndexAny(rest, `/?#\`)
	return at > 0 && strings.HasPrefix(rest[at:], ServerMailPath) && !strings.ContainsAny(rest[at:], `.%?#\`)
}

// HasServerRelay reports whether any of the relays is spelled like that.
func HasServerRelay(urls []string) bool { return slices.ContainsFunc(urls, IsServerRelay) }
