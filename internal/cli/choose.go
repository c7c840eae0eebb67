package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/text/tokenize"
)

const (
	shortID = 8 // characters of an id that are shown
	leastID = 4 // characters of an id that are enough to name something
)

// A request is chosen only if no accepted chat fits, unless a command has this annotation.
const (
	requestRule   = "requests"
	requestsFirst = "first"
	requestsEqual = "equal" // it is used on both, and cannot be undone: the user has to choose
)

func isAccepted(c demes.ChatView) bool { return c.Request == nil }
func isRequest(c demes.ChatView) bool  { return c.Request != nil }

// findChat is chooseChat, guarded against what others can do unasked: send a request, or change a title.
func (t *task) findChat(ctx context.Context, all []demes.ChatView, word string) (demes.ChatView, error) {
	if at := slices.IndexFunc(all, func(c demes.ChatView) bool { return c.ID == word }); at >= 0 && word != "" {
		return all[at], nil
	}
	accepted := only(all, isAccepted)
	fitting, requests := chatsMeant(accepted, word), chatsMeant(only(all, isRequest), word)
	switch {
	case len(requests) > 0 && t.requests == requestsFirst:
		return chooseChat(requests, word)
	case len(requests) > 0 && len(fitting) > 0 && t.requests == requestsEqual:
		return demes.ChatView{}, whichChat(append(fitting, requests...))
	case len(requests) > 0 && len(fitting) == 0 && word == "" && slices.ContainsFunc(accepted, func(c demes.ChatView) bool { return c.Phase == demes.PhaseRemoved }):
		return demes.ChatView{}, whichChat(all)
	case len(fitting) == 0:
		return chooseChat(all, word)
	}
	chat, err := chooseChat(accepted, word)
	if err != nil || word == "" {
		return chat, err
	}
	if lost := t.displaced(ctx, chat, accepted, word); len(lost) > 0 {
		return demes.ChatView{}, whichChat(append(lost, chat))
	}
	if asGood := only(chatsMeant(all, word), isRequest); len(asGood) > 0 {
		t.warn(fmt.Sprintf("This is for %s, not the request %s", inQuotes(chat.Title), titles(asGood)), "To choose a request, use its id.")
	}
	return chat, nil
}

// displaced returns the chats that a word may have meant until somebody else gave the chosen one its title.
func (t *task) displaced(ctx context.Context, chosen demes.ChatView, all []demes.ChatView, word string) []demes.ChatView {
	rivals := only(all, func(c demes.ChatView) bool {
		return c.ID != chosen.ID && tokenize.FitOf(word, c.Title) > tokenize.Unfit
	})
	if len(rivals) == 0 {
		return nil
	}
	_, retitled := t.history(ctx, chosen)
	return only(rivals, func(c demes.ChatView) bool {
		entered, _ := t.history(ctx, c)
		return entered.Before(retitled)
	})
}

// history returns when the user came into a chat, and when somebody else gave it its present title.
// What did not happen, or is not known, is zero.
func (t *task) history(ctx context.Context, chat demes.ChatView) (entered, retitled time.Time) {
	all, _ := client.Get[demes.ChangesView](ctx, t.node, client.Path("chats", chat.ID, "changes")) // one that is rejoining has none
	isUser := func(p *demes.ChangePerson) bool { return p != nil && p.Account == ownAccount(chat) }
	for _, c := range all.Changes {
		switch {
		case c.Kind == demes.ChangeJoined && isUser(c.Member) && entered.IsZero():
			entered = c.At
		case c.Kind == demes.ChangeTitle && isUser(c.By):
			retitled = time.Time{}
		case c.Kind == demes.ChangeTitle, c.Kind == demes.ChangeName && chat.Untitled && !isUser(c.Member):
			retitled = c.At
		}
	}
	return entered, retitled
}

func whichChat(among []demes.ChatView) error {
	return demes.Problem(demes.CodeBadInput, "Which chat do you mean?", "Choose one with --chat: "+titles(among))
}

// chooseChat finds the chat that the user means. Without a word that is the only one that
// the user has not left. New notes to self come before restored chats that fit as well.
func chooseChat(all []demes.ChatView, wanted string) (demes.ChatView, error) {
	found := chatsMeant(all, wanted)
	if others := only(found, func(c demes.ChatView) bool { return !isRestored(c) }); len(others) == 1 && others[0].Notes && others[0].Phase == demes.PhaseLive {
		found = others
	}
	switch {
	case len(found) == 1:
		return found[0], nil
	case len(found) > 1:
		return demes.ChatView{}, whichChat(found)
	case len(all) == 0:
		return demes.ChatView{}, demes.Problem(demes.CodeUnknownChat, "You have no chats yet", `Create one with demes new "TITLE", or join one with demes join LINK.`)
	case wanted == "":
		return demes.ChatView{}, demes.Problem(demes.CodeUnknownChat, "You are no longer in any of your chats", `Choose an earlier one with --chat, create one with demes new "TITLE", or join one with demes join LINK.`)
	}
	return demes.ChatView{}, demes.Problem(demes.CodeUnknownChat, "You have no chat "+inQuotes(wanted), "Choose one with --chat: "+titles(all))
}

// isRestored reports whether a chat came with a backup, and can only be read so far.
func isRestored(c demes.ChatView) bool {
	return c.Problem != nil && c.Problem.Code == demes.CodeRestored
}

// chatsMeant returns the chats that a word fits best. A part of a title as it is written comes
// before the titles that fit only when they are folded, so that a script keeps its chat.
func chatsMeant(all []demes.ChatView, word string) []demes.ChatView {
	if word == "" {
		open := only(all, func(c demes.ChatView) bool {
			return c.Phase == demes.PhaseLobby || c.Phase == demes.PhaseLive || c.Phase == rejoining || isRestored(c)
		})
		if shared := only(open, func(c demes.ChatView) bool { return !c.Notes }); len(shared) > 0 {
			return shared // a script keeps its chat when the user begins to take notes
		}
		return open
	}
	id, title := func(c demes.ChatView) string { return c.ID }, func(c demes.ChatView) string { return c.Title }
	if found := named(all, word, id, title); len(found) > 0 {
		return found
	}
	if found := only(all, func(c demes.ChatView) bool { return strings.Contains(strings.ToLower(c.Title), strings.ToLower(word)) }); len(found) == 1 {
		return found
	}
	if found := tokenize.Best(all, word, tokenize.Folded, title); len(found) > 0 {
		return found
	}
	return only(all, func(c demes.ChatView) bool { return tokenize.FitOf(word, c.Title) > tokenize.Unfit })
}

// meant returns what a word names: by the start of its id, or by its whole name. A name as it is
// written wins over one in another case, and that over one with other accents or letter forms.
func meant[T any](all []T, word string, id, name func(T) string) []T {
	if found := named(all, word, id, name); len(found) > 0 {
		return found
	}
	return tokenize.Best(all, word, tokenize.Folded, name)
}

// named returns those whose id starts with a word, and those that have it as their name, in the same case if any do.
func named[T any](all []T, word string, id, name func(T) string) []T {
	if whole := only(all, func(one T) bool { return id(one) == word }); len(whole) > 0 { // no name can hide an id
		return whole
	}
	best := tokenize.Best(all, word, tokenize.Caseless, name)
	return only(all, func(one T) bool {
		return beginsID(word, id(one)) || slices.ContainsFunc(best, func(other T) bool { return name(other) == name(one) })
	})
}

func beginsID(word, id string) bool {
	return len(word) >= leastID && strings.HasPrefix(id, strings.ToLower(word))
}

func only[T any](all []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(one T) bool { return !keep(one) })
}

func titles(chats []demes.ChatView) string {
	names := make([]string, len(chats))
	for i, chat := range chats {
		names[i] = fmt.Sprintf("%s (%s)", inQuotes(chat.Title), short(chat.ID))
	}
	return strings.Join(names, ", ")
}

// choosePeer finds the peer that the user means. What says what the peers are.
func choosePeer(peers []demes.Peer, wanted, what string) (demes.Peer, error) {
	found := meant(peers, wanted, func(p demes.Peer) string { return p.Device }, func(p demes.Peer) string { return p.Name })
	return onePeer(found, peers, wanted, what)
}

// personAmong finds a person by the name or id of any of their devices, or by the id of their account.
func personAmong(members []demes.MemberView, word, what string) (demes.MemberView, error) {
	found := only(members, func(m demes.MemberView) bool { return m.Account == word || m.Device == word })
	if len(found) == 0 {
		found = tokenize.Best(members, word, tokenize.Folded, func(m demes.MemberView) string { return m.Name })
		casual := word == strings.ToLower(word) // who takes the name "ben" must not get what is meant for Ben
		found = append(found, only(members, func(m demes.MemberView) bool {
			return beginsID(word, m.Account) || beginsID(word, m.Device) || casual && tokenize.FitOf(word, m.Name) >= tokenize.Folded
		})...)
	}
	if _, err := onePeer(accountsOf(found), accountsOf(members), word, what); err != nil {
		return demes.MemberView{}, err
	}
	return found[0], nil
}

// accountsOf lists each person once, with the account as the id.
func accountsOf(members []demes.MemberView) (people []demes.Peer) {
	for _, m := range members {
		if !slices.ContainsFunc(people, func(p demes.Peer) bool { return p.Device == m.Account }) {
			people = append(people, demes.Peer{Device: m.Account, Name: m.Name})
		}
	}
	return people
}

// onePeer returns the only peer that was found, or says which ones there are.
func onePeer(found, peers []demes.Peer, wanted, what string) (demes.Peer, error) {
	var names []string
	listed := peers
	if len(found) > 1 {
		listed = found
	}
	for _, peer := range listed {
		names = append(names, nameOf(&peer))
	}
	switch {
	case len(found) == 1:
		return found[0], nil
	case len(found) > 1:
		return demes.Peer{}, demes.Problem(demes.CodeUnknownMember, fmt.Sprintf("There is more than one %s %s", what, inQuotes(wanted)),
			"Use the start of the id instead: "+strings.Join(names, ", "))
	}
	return demes.Peer{}, demes.Problem(demes.CodeUnknownMember, fmt.Sprintf("There is no %s %s", what, inQuotes(wanted)),
		"Use a name or the start of an id: "+strings.Join(names, ", "))
}

// nameOf shows a peer with the start of its id.
func nameOf(peer *demes.Peer) string {
	if peer == nil {
		return "-"
	}
	return fmt.Sprintf("%s (%s)", peer.Name, short(peer.Device))
}

func short(id string) string { return id[:min(shortID, len(id))] }
