package wording

import (
	"testing"

	"github.com/demes-chat/demes"
)

func TestAnOutageNamesItsCause(t *testing.T) {
	for _, one := range []struct {
		origin    string
		mail      demes.MailState
		isOffline bool
		want      string
	}{
		{"https://chat.example.org", demes.MailUnreachable, false, "chat.example.org does not answer"},
		{"https://chat.example.org", demes.MailUnreachable, true, "You are offline"},
		{"http://localhost:8080", demes.MailUnreachable, true, "localhost:8080 does not answer"},
		{"https://chat.example.org", demes.MailUpdating, false, ""},
		{"", demes.MailUnreachable, false, ""},
	} {
		server := &demes.ServerView{Origin: one.origin, InUse: one.origin != ""}
		chat := demes.ChatView{Mail: one.mail, Members: []demes.MemberView{{}, {Server: server}}}
		if got, _ := Outage(chat, func() bool { return one.isOffline }); got != one.want {
			t.Errorf("%+v: got %q", one, got)
		}
		server.Dropped = true
		if got, _ := Outage(chat, func() bool { return one.isOffline }); got != "" {
			t.Errorf("%+v: a server that has dropped the chat gets %q", one, got)
		}
	}
}
