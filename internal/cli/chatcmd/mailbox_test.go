package chatcmd

import (
	"testing"

	"github.com/demes-chat/demes"
)

func TestTheCommandThatReopensAMailboxIsSafeToPaste(t *testing.T) {
	for spare, want := range map[string]string{
		"wss://b.example:8/x":   "demes chat mailbox on wss://a.example --spare wss://b.example:8/x",
		"wss://b.example/$(id)": "demes chat mailbox on RELAY...",
	} {
		mailbox := demes.MailboxView{Relays: []demes.RelayView{{URL: "wss://a.example"}}, Spares: []demes.RelayView{{URL: spare}}}
		if got := reopenCommand(demes.ChatView{}, mailbox); got != want {
			t.Errorf("the command is %q, want %q", got, want)
		}
	}
}
