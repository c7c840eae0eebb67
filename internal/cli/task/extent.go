package task

import (
	"context"
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
)

// Imports lists the imports of the task's chat.
func (t *Task) Imports(ctx context.Context) ([]demes.ImportView, error) {
	all, err := client.Get[struct{ Imports []demes.ImportView }](ctx, t.Node, t.InChat("imports"))
	return all.Imports, err
}

// WholeOf describes all messages of an import, or only those that it has added if the node cannot read its export.
func WholeOf(v demes.ImportView) demes.ImportExtent {
	if v.Whole != nil {
		return *v.Whole
	}
	return demes.ImportExtent{Messages: v.Messages, Files: v.Files, First: v.First, Last: v.Last, Authors: v.Authors}
}

// CountImported returns how many imported messages the chat has, and at most how many of them are shared. If the node
// cannot tell, both are 0.
func (t *Task) CountImported(ctx context.Context) (total, shared int) {
	all, _ := t.Imports(ctx)
	if len(all) == 0 {
		return 0, 0
	}
	past, _ := client.Get[demes.PastPage](ctx, t.Node, t.InChat("past")+"?limit=1")
	for _, one := range slices.DeleteFunc(all, func(v demes.ImportView) bool { return v.Message == "" }) {
		shared += WholeOf(one).Messages
	}
	return past.Total, min(shared, past.Total)
}

// Extent returns a sentence with the number of the chat's messages and a space before it, or "" if it has hardly any.
func (t *Task) Extent(imported int) string {
	own := int(t.Chat.Position - min(t.Chat.Cleared, t.Chat.Position)) // with deleted ones
	switch {
	case imported > 0:
		return fmt.Sprintf(" That is about %d messages, %d of them imported.", own+imported, imported)
	case own >= manyMessages:
		return fmt.Sprintf(" That is about %d messages.", own)
	}
	return ""
}

const manyMessages = 10

// ConfirmImportDeletion names what the deletion of an import erases, and asks a person.
func (t *Task) ConfirmImportDeletion(ctx context.Context, v demes.ImportView, here bool) (bool, error) {
	what, where, rest := fmt.Sprintf("all %d imported messages", WholeOf(v).Messages), "from this device", ""
	if v.Problem != nil {
		what = "a whole imported chat"
	}
	if v.Message != "" && !here {
		where = "for everybody"
	}
	if v.Elsewhere > 0 {
		rest = fmt.Sprintf(" %d of them stay here, because another import has them.", v.Elsewhere)
		if v.Message != "" && !here {
			rest += " The others keep them only if that is shared."
		}
	}
	t.Announce(fmt.Sprintf("This deletes %s %s.%s", what, where, rest))
	return t.ConfirmUnlessScript(ctx, "Delete "+what+"?")
}

// Announce says what a command is about to do. A script, which is not asked, gets it too.
func (t *Task) Announce(sentence string) {
	if !t.JSON {
		t.Say(sentence)
	}
}

// ConfirmHandOver announces that messages are handed over, and asks on a terminal.
func (t *Task) ConfirmHandOver(ctx context.Context, sentence string) (bool, error) {
	t.Announce(sentence)
	if !t.IsInteractive() {
		return true, nil
	}
	return t.Confirm(ctx, "Go on?")
}
