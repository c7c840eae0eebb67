// Package nodecmd has the commands that check, set up, lock and stop a running node.
package nodecmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
)

// Status makes "demes status".
func Status(p *task.Program) *cobra.Command {
	return p.NodeCommand(&cobra.Command{
		Use:   "status",
		Short: "Show the state of your node and your chats",
		Long:  "Show the state of your node and your chats, one line for each. --verbose shows\nthe details.",
	}, func(ctx context.Context, t *task.Task) error {
		node, err := client.Get[demes.NodeView](ctx, t.Node, "/node")
		if err != nil {
			return err
		}
		list, err := t.Chats(ctx)
		if err != nil {
			return err
		}
		problems := checkBackups(ctx, t.Node)
		if dir, err := t.Folder(); err == nil {
			if disk := checkDisk(dir); !disk.OK {
				problems = append(problems, disk)
			}
		}
		var storage *demes.StorageView
		if node.Keeper {
			var shortages []check
			storage, shortages = keeperStorage(ctx, t.Node)
			problems = append(problems, shortages...)
		}
		problems = append(problems, checkServerWarnings(list.Chats)...)
		problems = append(problems, checkOutages(ctx, t, list.Chats)...)
		waiting, err := client.Get[task.JoinList](ctx, t.Node, "/joins")
		problems = append(problems, unchecked("joins", err)...)
		problems = append(problems, checkMailedJoins(waiting.Failed)...)
		settings := t.NetworkSettings(ctx)
		problems = append(problems, checkMailboxConsent(settings, list)...)
		problems = append(problems, checkUnmailedRevocations(ctx, t.Node, list, waiting.Joins)...)
		for _, chat := range list.Chats {
			problems = slices.Concat(problems, checkScheduled(ctx, t.Node, chat), checkUnreachable(ctx, t, chat), checkServerOffer(chat))
			problems = append(problems, checkUnsent(ctx, t.Node, chat, settings)...)
			problems = append(problems, checkBehind(chat)...)
			problems = append(problems, checkDissent(chat)...)
		}
		switch {
		case t.JSON:
			t.PrintJSON(struct {
				Node demes.NodeView `json:"node"`
				task.ChatList
				Problems []check            `json:"problems,omitempty"`
				Joins    []demes.JoinView   `json:"joins,omitempty"`
				Storage  *demes.StorageView `json:"storage,omitempty"`
			}{node, list, problems, waiting.Joins, storage})
			return nil
		case t.Verbose:
			showDetails(t, node, list)
		default:
			showStatus(t, node, list)
		}
		showKeeper(ctx, t, node, storage)
		for _, join := range waiting.Joins {
			t.Printf("\nJoining a chat: %s (see demes chat joins)\n", console.Plain(wording.JoinSummary(join)))
		}
		for _, chat := range list.Chats {
			if chat.SuggestsAdmin {
				t.Printf("\n%s\n", wording.AdminQuestion(chat))
			}
		}
		for _, c := range problems {
			t.Printf("\n! %s.\n  %s\n", console.Plain(c.Detail), console.Plain(c.Advice))
		}
		return nil
	})
}

// checkMailedJoins returns a problem for each failed join whose link names relays: nobody may have seen it fail.
func checkMailedJoins(failed []demes.JoinView) (bad []check) {
	for _, join := range failed {
		if join.Mailbox && join.Problem != nil {
			bad = append(bad, check{Name: "join",
				Detail: "A join has ended: " + join.Problem.Title,
				Advice: join.Problem.Detail + " " + wording.DismissJoin(join)})
		}
	}
	return bad
}

// checkMailboxConsent returns a problem if a chat may need its mailbox, and the user has not answered the question
// about mailboxes on this device, as after a restore.
func checkMailboxConsent(settings demes.NetworkSettings, list task.ChatList) []check {
	mayNeedMailbox := func(chat demes.ChatView) bool {
		isRestored := chat.Problem != nil && chat.Problem.Code == demes.CodeRestored // its view names no mailbox yet
		usesPublicRelays := chat.Mailbox && !chat.OwnMailbox
		hasServer := slices.ContainsFunc(chat.Members, func(m demes.MemberView) bool { return m.Server != nil })
		mayReturnByRelay := isRestored && !hasServer
		return mayReturnByRelay || usesPublicRelays && chat.Phase == demes.PhaseLive
	}
	canReturnByMail := func(join demes.JoinView) bool { return join.Mailbox && !join.OwnMailbox }
	isNeeded := slices.ContainsFunc(list.Chats, mayNeedMailbox) || slices.ContainsFunc(list.Returning, canReturnByMail)
	if settings.Mailboxes || !task.IsUnasked(settings) || !isNeeded {
		return nil
	}
	return []check{{Name: "mailbox", Detail: "Mailboxes are off on this device, so it reaches only members who are online",
		Advice: "To agree to them: demes node network --mailboxes on"}}
}

// checkOutages returns one problem for each server that is out of reach, or one if this computer is offline.
func checkOutages(ctx context.Context, t *task.Task, chats []demes.ChatView) (bad []check) {
	for _, chat := range chats {
		sign, advice := t.Outage(ctx, chat)
		one := check{Name: "server", Detail: sign, Advice: advice}
		if sign != "" && !slices.Contains(bad, one) {
			bad = append(bad, one)
		}
	}
	return bad
}

// checkBehind returns a problem if a chat is known to lack messages that its mailbox no longer has.
func checkBehind(chat demes.ChatView) []check {
	if chat.Behind != demes.BehindKnown {
		return nil
	}
	sign, advice := wording.BehindSign(chat)
	return []check{{Name: "behind", Detail: console.InQuotes(chat.Title) + ": " + sign, Advice: advice}}
}

// checkUnsent returns a problem if something has yet to leave this device.
func checkUnsent(ctx context.Context, node *client.Client, chat demes.ChatView, settings demes.NetworkSettings) []check {
	if !wording.HasUnsent(chat) {
		return nil
	}
	page, _ := client.Get[demes.PageView](ctx, node, client.Path("chats", chat.ID, "messages")) // only for the progress of files
	advice := "To see whether the mailbox works: demes chat mailbox -c " + wording.Short(chat.ID)
	if !chat.Mailbox {
		advice = "DeMes has to be running here until another device has it."
	} else if !task.MayUseMailbox(settings, chat) {
		advice = wording.ConsentAdvice
	}
	return []check{{Name: "unsent", Detail: console.InQuotes(chat.Title) + ": " + wording.Status(chat, page.Messages...), Advice: advice}}
}

// checkUnmailedRevocations returns a problem if a mailbox still lacks the news of a revoked device.
func checkUnmailedRevocations(ctx context.Context, node *client.Client, list task.ChatList, joins []demes.JoinView) []check {
	hasMailbox := slices.ContainsFunc(list.Chats, func(chat demes.ChatView) bool { return chat.Mailbox })
	if !hasMailbox && len(list.Returning)+len(joins) == 0 {
		return nil
	}
	devices, err := client.Get[demes.DevicesView](ctx, node, "/account/devices")
	if devices.Unmailed == 0 {
		return unchecked("revoked devices", err)
	}
	return []check{{Name: "unsent", Detail: wording.RevocationSign, Advice: "To see whether a chat's mailbox works: demes chat mailbox"}}
}

// checkScheduled returns the scheduled messages of a chat that were refused, or are overdue.
func checkScheduled(ctx context.Context, node *client.Client, chat demes.ChatView) (bad []check) {
	if chat.Desk.Scheduled == 0 {
		return nil
	}
	scheduled, err := client.Get[struct{ Messages []demes.MessageView }](ctx, node, client.Path("chats", chat.ID, "scheduled"))
	for _, m := range scheduled.Messages {
		if m.Problem != nil {
			bad = append(bad, check{Name: "scheduled",
				Detail: fmt.Sprintf("A scheduled message in %s was not sent. %s", console.InQuotes(chat.Title), m.Problem.Title),
				Advice: "To send or cancel it, see: demes message scheduled -c " + wording.Short(chat.ID)})
		}
	}
	return append(bad, unchecked("scheduled messages", err)...)
}

// checkUnreachable returns a problem if the network of one of a chat's people cannot connect to this one.
func checkUnreachable(ctx context.Context, t *task.Task, chat demes.ChatView) []check {
	who := wording.Unreachable(chat)
	if who == "" {
		return nil
	}
	return []check{{Name: "reach", Detail: console.InQuotes(chat.Title) + ": " + who, Advice: t.UnreachableAdvice(ctx, chat)}}
}

// checkDissent returns a problem if a member has a chat in another order.
func checkDissent(chat demes.ChatView) []check {
	who := wording.Dissent(chat)
	if who == "" {
		return nil
	}
	return []check{{Name: "order", Detail: console.InQuotes(chat.Title) + ": " + who, Advice: wording.DissentAdvice}}
}

func showStatus(t *task.Task, node demes.NodeView, list task.ChatList) {
	role := ""
	if node.Keeper {
		role = " (a server: it holds only encrypted messages)"
	}
	t.Printf("%s%s, at http://localhost:%d/\n", console.Plain(node.Name), role, t.Node.Port)
	warnIfRestored(t, node)
	warnOfKeyLog(t, node)
	var rows [][]string
	for _, chat := range list.Chats {
		unread := ""
		if chat.Desk.Unread > 0 && !node.Keeper {
			unread = fmt.Sprintf("%d unread", chat.Desk.Unread)
		}
		rows = append(rows, []string{"  " + chat.Title, presentIn(chat), wording.Summary(chat), unread})
	}
	for _, join := range list.Returning {
		rows = append(rows, []string{"  " + join.Title, "", wording.RejoinState(join)})
	}
	t.Table(rows)
	explainRestored(t, list.Chats)
}

// explainRestored says what each chat that was restored from a backup waits for.
func explainRestored(t *task.Task, chats []demes.ChatView) {
	for _, chat := range chats {
		if why := chat.Problem; why != nil && why.Code == demes.CodeRestored {
			t.Printf("\n%s: %s\n", console.Plain(chat.Title), console.Plain(why.Detail))
		}
	}
}

func showDetails(t *task.Task, node demes.NodeView, list task.ChatList) {
	t.Table([][]string{
		{"name", node.Name},
		{"device", node.Device},
		{"version", node.Version},
		{"page", fmt.Sprintf("http://localhost:%d/", t.Node.Port)},
		{"data", node.DataDir},
		{"addresses", strings.Join(node.Addresses, " ")},
	})
	warnIfRestored(t, node)
	warnOfKeyLog(t, node)
	for _, chat := range list.Chats {
		t.Printf("\n%s\n", console.Plain(chat.Title))
		t.Table([][]string{
			{"  id", chat.ID},
			{"  state", wording.StateOf(chat)},
			{"  host", wording.NameOf(chat.Host)},
			{"  next host", wording.NameOf(chat.Next)},
			{"  members", presentIn(chat)},
			{"  messages", fmt.Sprint(chat.Position)},
		})
		if sign := wording.Status(chat); sign != "" {
			t.Printf("  %s.\n", console.Plain(sign))
		}
		if problem := chat.Problem; problem != nil {
			t.Printf("  ! %s\n    %s\n", console.Plain(problem.Title), console.Plain(problem.Detail))
		}
	}
	for _, join := range list.Returning {
		t.Printf("\n%s\n", console.Plain(join.Title))
		t.Table([][]string{{"  id", join.Chat}, {"  state", wording.RejoinState(join)}})
		if join.Problem != nil {
			t.Printf("    %s\n    To remove the chat from the list: demes chat leave --chat %s\n", console.Plain(join.Problem.Detail), wording.Short(join.Chat))
		}
	}
}

func warnIfRestored(t *task.Task, node demes.NodeView) {
	switch {
	case node.Restored && node.Keeper:
		t.Printf("\n! This server was restored from a backup, or copied. If another copy is running, stop it.\n  It gets what it lacks as the members open DeMes.\n\n")
	case node.Restored:
		t.Printf("\n! This profile was restored from a backup, or copied.\n  If another copy is running, stop it. Before you can write in a chat, DeMes asks\n  its members what this copy is missing.\n\n")
	}
}

// presentIn says how many people are online, however many devices they have. Keepers are not
// among them.
func presentIn(chat demes.ChatView) string {
	people := map[string]bool{}
	for _, m := range chat.Members {
		if !m.Keeper {
			people[m.Account] = people[m.Account] || m.Online
		}
	}
	online := 0
	for _, here := range people {
		if here {
			online++
		}
	}
	return fmt.Sprintf("%d of %d online", online, len(people))
}

func warnOfKeyLog(t *task.Task, node demes.NodeView) {
	if node.KeyLog != "" {
		t.Printf("\n! The key log is on: %s\n  Anyone who has this file can decrypt recorded connections of this device. To\n  turn it off, restart DeMes without --keylog.\n\n", console.Plain(node.KeyLog))
	}
}
