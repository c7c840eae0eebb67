package task

import (
	"context"
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/qrcode"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/wording"
)

// CallInOrder requests a change that takes effect only when it is settled (committed).
func (t *Task) CallInOrder(ctx context.Context, method, path string, body any) error {
	err := t.Node.Call(ctx, method, path, body, nil)
	if err == nil {
		t.WarnOfWaiting()
	}
	return err
}

// WarnOfWaiting warns which members a change has to wait for before it can settle.
func (t *Task) WarnOfWaiting() {
	if !t.JSON && len(t.Chat.WaitingFor) > 0 {
		t.Warn("This waits for "+console.Plain(t.Chat.WaitingText), howItFinishes(t.Chat))
	}
}

// WarnOfPendingChanges names who is joining the chat or being removed, and whom that waits for.
func (t *Task) WarnOfPendingChanges() {
	if changes := wording.PendingChanges(t.Chat); changes != "" && !t.JSON {
		t.Warn("Not final yet: "+changes+". This waits for "+console.Plain(t.Chat.WaitingText), howItFinishes(t.Chat))
	}
}

// WarnOfMissingMessages says so if the chat is behind.
func (t *Task) WarnOfMissingMessages() {
	if sign, advice := wording.BehindSign(t.Chat); sign != "" && !t.JSON {
		t.Warn(sign, advice)
	}
}

// WarnOfWaitingChats is WarnOfWaiting for a change in all chats.
func (t *Task) WarnOfWaitingChats(ctx context.Context) {
	list, _ := t.Chats(ctx) // the change is saved in any case
	for _, chat := range list.Chats {
		if !t.JSON && len(chat.WaitingFor) > 0 {
			t.Warn(fmt.Sprintf("In %s, this waits for %s", console.InQuotes(chat.Title), chat.WaitingText), howItFinishes(chat))
		}
	}
}

// howItFinishes says what a change that waits in a chat needs from its members.
func howItFinishes(chat demes.ChatView) string {
	if chat.DecidesByMail {
		return "It is saved, and finishes through the mailbox when they and you have opened DeMes a few times, in turns."
	}
	if wording.Unreachable(chat) != "" {
		return "It is saved, and finishes by itself when you can connect to them."
	}
	return "It is saved, and finishes by itself when they are online while DeMes runs here."
}

// ShowLink prints a link that was just made.
func (t *Task) ShowLink(made demes.InviteView, qr bool) error {
	t.PrintResult(made, "%s\n", console.Plain(made.Link))
	if !qr {
		return nil
	}
	return t.DrawQR(made.Link)
}

// DrawQR draws a QR code, but not into JSON.
func (t *Task) DrawQR(text string) error {
	if t.JSON {
		return nil
	}
	drawn, err := qrcode.Text(text)
	if err == nil {
		t.Printf("%s", drawn)
	}
	return err
}
