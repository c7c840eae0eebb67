package cli

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
)

func joinThemCommand(p *program) *cobra.Command {
	var yes bool
	command := &cobra.Command{
		Use:   "join-them",
		Short: "Join members who go on in another copy of a chat",
		Long: `Join members who go on in another copy of a chat. Where that is safe, this
device joins them by itself. demes chats says when it needs your word.

This device cannot check what they say about who is in the chat, and the names
may be ones that they chose themselves. Join only if you know these people.
What you have here stays.`,
	}
	command.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask for confirmation")
	return p.chatCommand(command, func(ctx context.Context, t *task) error {
		apart := t.chat.Apart
		// The user has seen no names at any other step, so the node must not take this as their word.
		if apart == nil {
			return demes.Problem(demes.CodeWrongPhase, "There is nobody to join", "This device is with all members that it can reach.")
		}
		if apart.Step != demes.ApartConfirm {
			return demes.Problem(demes.CodeWrongPhase, "There is nothing to confirm", "In this chat, "+apartAdvice(t.chat)+".")
		}
		names := apartNames(apart, "and")
		if !yes {
			question := "Another copy of this chat goes on with " + names + ".\n" +
				"This device cannot check their names, or what they say about who is in the chat.\n" +
				"Join only if you know these people. What you have here stays.\nJoin them?"
			if sure, err := t.confirm(ctx, question); err != nil || !sure {
				return err
			}
		}
		if err := t.node.Call(ctx, "POST", t.inChat("join-them"), nil, nil); err != nil {
			return err
		}
		t.answer(nil, "This device is joining %s.\n", names)
		return nil
	})
}

// apartAdvice says in one line what brings this device and the others of a chat together.
func apartAdvice(chat demes.ChatView) string {
	all, one := apartNames(chat.Apart, "and"), apartNames(chat.Apart, "or")
	switch chat.Apart.Step {
	case demes.ApartMoving:
		return "this device is joining " + all + " by itself: nothing to do"
	case demes.ApartConfirm:
		return fmt.Sprintf("another copy goes on with %s: if you know them, run %s", all, commandFor(chat, "chat join-them"))
	case demes.ApartKnocking:
		advice := "you joined while some were away: wait for " + one + " to let you in"
		if chat.Apart.Code != "" {
			advice += " (code " + plain(chat.Apart.Code) + ")"
		}
		return advice
	case demes.ApartAskInvite:
		return "the others go on without this device: ask " + one + " for a new invite, then run demes join LINK"
	case demes.ApartInvite:
		return fmt.Sprintf("this device is unknown to %s: send them the link that you get with %s", all, commandFor(chat, "invite"))
	}
	return "another copy goes on with " + all // a step of a newer node
}

func apartNames(apart *demes.ApartView, conjunction string) string {
	return cmp.Or(nameList(apart.People, conjunction), "other members")
}

// commandFor is a command about one chat, ready to be copied.
func commandFor(chat demes.ChatView, command string) string {
	return "demes " + command + " -c " + short(chat.ID)
}

// problemOf returns a chat's problem, unless it only repeats apartAdvice for older programs.
func problemOf(chat demes.ChatView) *demes.ProblemView {
	if chat.Problem != nil && chat.Problem.Code == demes.CodeWrongPhase && chat.Apart != nil && chat.Apart.Step == demes.ApartAskInvite {
		return nil
	}
	return chat.Problem
}
