package view

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
)

// gaps returns the last position of each stretch of messages that was not shared with the user. Such a stretch ends
// where the user joined.
func (m Messages) gaps(c *chat.Chat) (ends []uint64, _ error) {
	facts := c.Facts()
	if facts.State().MayReadFrom(facts.Self()) <= 1 {
		return nil, nil
	}
	account := c.Roster().PersonOf(facts.Self()).String()
	inPrologue := c.Contents().PrologueCount()
	for _, changes := range c.Changes().Between(c.Contents().ClearedIndex(), facts.Log().First()) {
		for _, change := range changes {
			if change.Kind != demes.ChangeJoined || change.Member.Account != account {
				continue
			}
			before, err := m.store.Messages(m.chat, 0, change.AfterPosition+1, 1)
			if err != nil {
				return nil, err
			}
			shown := inPrologue
			if len(before) > 0 {
				shown = before[0].Position
			}
			if shown < change.AfterPosition {
				ends = append(ends, change.AfterPosition)
			}
		}
	}
	return ends, nil
}
