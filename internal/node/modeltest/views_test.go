package modeltest

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
)

// checkWholeViews checks that the device and Ben show the same state of every message that both can read, whenever
// it was written. Only somebody who has been out may lack a state, and then shows no result.
func (w *world) checkWholeViews(s, ben *snapshot) error {
	for _, v := range s.messages {
		m, theirs := w.byID(v.ID), ben.byID[v.ID]
		if m == nil || !isReadable(v) || !isReadable(theirs) || s.owner.hasBlocked || m.expires && s.isRestored {
			continue
		}
		if v.StateMissing {
			hasResult := v.Poll != nil && len(v.Poll.People) > 0 || v.App != nil && v.App.Serial > 0
			if hasResult || !s.owner.hasReturned {
				return fmt.Errorf("T3: %s lacks the state of %s, and shows %s", s.name, m.words[0], s.wholeView(v))
			}
			continue
		}
		if got, want := s.wholeView(v), ben.wholeView(theirs); got != want {
			return fmt.Errorf("T3: %s shows %s as\n%s\nand Ben as\n%s", s.name, m.words[0], got, want)
		}
	}
	return nil
}

func isReadable(v demes.MessageView) bool { return v.ID != "" && !v.Deleted && v.Problem == nil }

// localFields are the fields of a view that may differ between members. Any other is compared, also a new one.
var localFields = []string{
	"mine", "starred", "read_ahead", // of the user
	"held_by", "members", "only_here", "mailed", "files_delivered", "here", "copies", "keepers", "waits", "waits_for", "lacked_by", // of delivery
	"position", "replies", // they count messages that a guest may lack
	"expires_at", // by the device's clock, if the message came before it settled
}

// wholeView returns all that the device shows of a message, without localFields.
func (s *snapshot) wholeView(v demes.MessageView) string {
	shown := map[string]any{"message": v, "pinned": slices.Contains(s.chat.Pins, v.ID)}
	if v.App != nil && !v.StateMissing {
		updates, err := s.AppUpdates(ctx, s.world.chat, s.world.eventID(v), 0)
		s.world.must(err)
		shown["updates"] = updates
	}
	raw, err := json.Marshal(shown)
	s.world.must(err)
	var tree any
	s.world.must(json.Unmarshal(raw, &tree))
	deleteLocalFields(tree)
	return fmt.Sprint(tree)
}

func deleteLocalFields(tree any) {
	switch node := tree.(type) {
	case []any:
		for _, child := range node {
			deleteLocalFields(child)
		}
	case map[string]any:
		for _, name := range localFields {
			delete(node, name)
		}
		for _, child := range node {
			deleteLocalFields(child)
		}
	}
}

func (w *world) eventID(v demes.MessageView) demes.EventID {
	id, err := demes.ParseEventID(v.ID)
	w.must(err)
	return id
}
