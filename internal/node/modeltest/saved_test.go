package modeltest

import (
	"errors"
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
)

// checkSaved returns an error unless a running device's export of a chat verifies, and has each text and file that the
// chat shows, and none that disappears.
func (d *device) checkSaved(chat demes.ChatID, isTimerSet bool) error {
	shown, err := d.messages(chat)
	if err != nil {
		return nil // it shows nothing
	}
	view, _ := d.Chat(ctx, chat) // it has shown the messages
	hasTimer := isTimerSet || view.Settings.DisappearAfterS > 0 || view.PendingSettings != nil && view.PendingSettings.DisappearAfterS > 0
	saved := map[string]int{}
	export, err := d.Transcript(ctx, chat, transcript.Part{})
	if err == nil {
		export, err = transcript.Check(export.JSON())
	}
	if err == nil {
		err = export.EachSaid(func(said transcript.Said) error {
			saved[fmt.Sprint(said.SentAt.Unix(), len(said.Files), said.Text)]++
			return nil
		})
	}
	if err != nil && !errors.Is(err, &demes.Error{Code: demes.CodeUnknownMessage}) {
		return fmt.Errorf("cannot save the chat: %w", err)
	}
	for _, m := range shown {
		sharesImport := len(m.Files) == 1 && m.Files[0].Type == demes.ImportType
		isPlain := isReadable(m) && m.Poll == nil && m.Call == nil && !sharesImport
		if !isPlain || m.State == demes.StateFailed {
			continue
		}
		key := fmt.Sprint(m.SentAt.Unix(), len(m.Files), m.Text)
		if m.ExpiresAt != nil && m.Position != nil && saved[key] > 0 {
			return fmt.Errorf("saves %.40q, which disappears", m.Text)
		}
		if m.ExpiresAt != nil || (m.Position == nil || m.OnlyHere) && hasTimer {
			continue
		}
		if saved[key] == 0 {
			return fmt.Errorf("shows %.40q, which its saved chat lacks", m.Text)
		}
		saved[key]--
	}
	return nil
}

func (w *world) checkSavedChat(s, _ *snapshot) error {
	if err := s.checkSaved(w.chat, false); err != nil {
		return fmt.Errorf("%s %w", s.name, err)
	}
	return nil
}

// judgeSaved checks each chat of a running device.
func (w *denseWorld) judgeSaved(v *visitor) {
	for id := range v.chats() {
		isTimerSet := id == w.chat && !w.timerSetAt.IsZero() && w.isOut(v.owner) // who has left is shown no pending setting
		if err := v.checkSaved(id, isTimerSet); err != nil {
			w.flag(ruleSaved, v, "%v", err)
		}
	}
}
