package apitest

import (
	"context"
	"slices"

	"github.com/demes-chat/demes"
)

// Changes implements api.Node.
func (f *Node) Changes(_ context.Context, id demes.ChatID) (changes []demes.ChangeView, err error) {
	err = f.onChat(id, func(c *room) error {
		changes = slices.Clone(c.changes)
		return nil
	})
	return changes, err
}

// AddChange puts a change behind the last message of a chat, and publishes it.
func (f *Node) AddChange(id demes.ChatID, change demes.ChangeView) error {
	err := f.onChat(id, func(c *room) error {
		change.AfterPosition = uint64(len(c.messages))
		c.changes = append(c.changes, change)
		return nil
	})
	if err == nil {
		f.Publish(demes.LiveEvent{Type: "changes", Chat: id.String(), Detail: demes.ChangesView{Changes: []demes.ChangeView{change}}})
	}
	return err
}
