// Package servers adds a server to a chat at a member's request (spec/server.md#adding-a-server). The member dials and
// sends a keeper's link, and the server joins over that connection.
//
// Service is the server's side. It connects the web server with the chats.
//
// A home chat is one that the operator has given to the server, by a keeper's link or a setup link. Its members are
// the server's people. A brought chat is one that they have added.
//
//	admissions.go    the server's side: setup links, and who may bring a chat
//	requests.go      the member's side: asking until the chat uses the server
//	checker.go       the member's side: checking on each link what a server holds
//	tickets.go      the server's side of that: taking a forgotten chat again
//	drop.go          the operator drops a chat
//	home.go          the user's consent for new chats, and following a replacement
//	member_chats.go  the chats, for the member's side
//	service.go       Service, with web.go, service_part.go, home_chats.go, kept_chats.go and shelf.go
//	role.go          whether a profile is a keeper
package servers

import "github.com/demes-chat/demes"

// parseChat reads a key of the stored requests or admissions.
func parseChat(text string) demes.ChatID {
	id, _ := demes.ParseChatID(text) // the node wrote it
	return id
}
