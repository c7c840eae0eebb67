package ops

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/feature"
)

// Choose votes for an option of the poll in a message, or retracts the vote.
func (o *MessageOps) Choose(ctx context.Context, id demes.ChatID, target demes.EventID, choice demes.Choice) error {
	return o.cfg.Chats.ChangeMessage(ctx, id, target, func(c *chat.Chat, now demes.Now, v demes.MessageView) error {
		if v.Poll != nil && (v.Poll.ClosedBy != nil || v.Poll.Closing) {
			return demes.Problem(demes.CodeWrongPhase, "This poll is closed", "Answers cannot be given or changed any more.")
		}
		if v.Poll != nil && v.StateMissing {
			return feature.StateMissing()
		}
		option, known := choice.In(v.Poll)
		if !known {
			return demes.Problem(demes.CodeBadInput, "The message has no such option", "Choose one of the options of a poll, by its text or its number.")
		}
		return c.At(now).Features().Polls.Choose(target, option, choice.Back)
	})
}

// ClosePoll closes the poll in a message. Votes that are ordered after the closing are ignored.
func (o *MessageOps) ClosePoll(ctx context.Context, id demes.ChatID, target demes.EventID) error {
	return o.cfg.Chats.ChangeMessage(ctx, id, target, func(c *chat.Chat, now demes.Now, v demes.MessageView) error {
		return c.At(now).Features().Polls.Close(target, v.Poll)
	})
}
