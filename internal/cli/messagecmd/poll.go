package messagecmd

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/text/humanparse"
	"github.com/demes-chat/demes/internal/text/tokenize"
)

// Poll makes "demes message poll".
func Poll(p *task.Program) *cobra.Command {
	var several bool
	var places int
	command := &cobra.Command{
		Use:   "poll QUESTION OPTION...",
		Short: "Ask a question with options, or offer things to claim",
		Long: `Ask a question with options. Everybody can answer it in the page, or with
demes message vote. demes tail shows who has chosen what.

With --places, it is a list of things to claim: each can be had by as many
people as you say. If several people want the last one at the same moment, the
order of the chat decides, and everybody sees the same names.`,
		Example: `  demes message poll "Lunch?" noon "one o'clock"
  demes message poll "Three tickets" opera --places 3`,
		Args: cmdline.NeedsAtLeast("a question", "options"),
	}
	command.Flags().BoolVar(&several, "several", false, "a person can choose several options")
	command.Flags().IntVar(&places, "places", 0, "let only the first `NUMBER` of people have each option")
	return p.ChatCommand(command, func(ctx context.Context, t *task.Task) error {
		body := map[string]any{"question": t.Args[0], "options": t.Args[1:], "several": several}
		if places > 0 {
			body["kind"], body["limit"] = "claim", places
		}
		sent, err := client.Post[demes.MessageView](ctx, t.Node, t.InChat("polls"), body)
		if err != nil {
			return err
		}
		printSent(ctx, t, sent)
		if slices.Contains([]string{"vote", "create", "new", "close"}, t.Args[0]) {
			t.Warn(fmt.Sprintf("The question of your new poll is %q", t.Args[0]), "To answer a poll: demes message vote. To take this one back: demes message delete")
		}
		return nil
	})
}

// Vote makes "demes message vote".
func Vote(p *task.Program) *cobra.Command {
	var back, byText, byNumber bool
	command := &cobra.Command{
		Use:   "vote MESSAGE OPTION",
		Short: "Answer a poll, or claim something from a list",
		Long: `Answer a poll, or claim something from a list. OPTION is its text or its number.
If it is the text of one option and the number of another, say which you mean
with --text or --number.
With --back, you give it back, and the next in line has it.` + aboutMessage,
		Args: cmdline.Needs("a message", "an option"),
	}
	command.Flags().BoolVar(&back, "back", false, "give the option back")
	command.Flags().BoolVar(&byText, "text", false, "OPTION is the text of an option")
	command.Flags().BoolVar(&byNumber, "number", false, "OPTION is the number of an option")
	command.MarkFlagsMutuallyExclusive("text", "number")
	return messageCommand(p, command, func(ctx context.Context, t *task.Task, message string) error {
		m, err := client.Get[demes.MessageView](ctx, t.Node, message)
		if err != nil {
			return err
		}
		option, err := chooseOption(m.Poll, t.Args[1], byText, byNumber)
		if err != nil {
			return err
		}
		choices, choice := strings.Replace(message, "/messages/", "/polls/", 1)+"/choices", map[string]any{"option": option, "back": back}
		if m.Poll != nil && m.Poll.Limit > 0 { // first come, first served
			return t.CallInOrder(ctx, http.MethodPost, choices, choice)
		}
		return t.Node.Call(ctx, http.MethodPost, choices, choice, nil)
	})
}

// chooseOption returns the index of the option that a word means.
func chooseOption(poll *demes.PollView, word string, byText, byNumber bool) (int, error) {
	if poll == nil {
		return 0, demes.Problem(demes.CodeBadInput, "This message is not a poll", "See the messages with demes tail.")
	}
	var found []int
	if !byNumber {
		for i := range poll.Options {
			found = append(found, i)
		}
		found = tokenize.Best(found, word, tokenize.Caseless, func(i int) string { return poll.Options[i].Text })
	}
	n, err := strconv.Atoi(humanparse.Plain(word))
	isOptionNumber := err == nil && n >= 1 && n <= len(poll.Options)
	if isOptionNumber && !byText {
		if slices.Contains(found, n-1) {
			return n - 1, nil
		}
		found = append(found, n-1)
	}
	switch len(found) {
	case 0:
		return 0, demes.Problem(demes.CodeBadInput, "There is no such option", "Use a text or a number that demes tail shows.")
	case 1:
		return found[0], nil
	}
	var readings []string
	for _, i := range found {
		readings = append(readings, fmt.Sprintf("%s (number %d)", console.InQuotes(poll.Options[i].Text), i+1))
	}
	return 0, demes.Problem(demes.CodeBadInput, "Do you mean "+strings.Join(readings, " or ")+"?", "Nothing was changed. Give the exact text with --text, or the number with --number.")
}

// ClosePoll makes "demes message close-poll".
func ClosePoll(p *task.Program) *cobra.Command {
	command := &cobra.Command{
		Use:   "close-poll MESSAGE",
		Short: "Close a poll, so that later answers do not count",
		Long: `Close a poll or a list for good. Answers that come later in the order of the chat
do not count. Its author, the founder and admins can do this.` + aboutMessage,
		Args: cmdline.Needs("a message"),
	}
	return messageCommand(p, command, func(ctx context.Context, t *task.Task, message string) error {
		return t.CallInOrder(ctx, http.MethodPost, strings.Replace(message, "/messages/", "/polls/", 1)+"/close", nil)
	})
}
