package task

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/choose"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/text/tokenize"
)

// ChatList is how the API and --json list chats.
type ChatList struct {
	Chats     []demes.ChatView `json:"chats"`
	Returning []demes.JoinView `json:"returning"`         // those that this device is still rejoining
	Offered   []demes.JoinView `json:"offered,omitempty"` // private chats that it is still joining
}

// JoinList is the API's list of the joins that have not ended.
type JoinList struct {
	Joins  []demes.JoinView `json:"joins"`
	Failed []demes.JoinView `json:"failed,omitempty"`
}

// Chats asks the node for all chats.
func (t *Task) Chats(ctx context.Context) (ChatList, error) {
	return client.Get[ChatList](ctx, t.Node, "/chats")
}

// A request is chosen only if no accepted chat fits, unless a command has this annotation.
const (
	RequestRule   = "requests"
	RequestsFirst = "first"
	RequestsEqual = "equal" // it is used on both, and cannot be undone: the user has to choose
)

// IsAccepted reports whether a chat is more than a request.
func IsAccepted(c demes.ChatView) bool { return c.Request == nil }
func isRequest(c demes.ChatView) bool  { return c.Request != nil }

// FindChat finds the chat that a word means. Others cannot redirect the word by sending a request or by
// changing a title: the user is asked then.
func (t *Task) FindChat(ctx context.Context, all []demes.ChatView, word string) (demes.ChatView, error) {
	if at := slices.IndexFunc(all, func(c demes.ChatView) bool { return c.ID == word }); at >= 0 && word != "" {
		return all[at], nil
	}
	accepted := choose.Only(all, IsAccepted)
	fitting, requests := chatsMeant(accepted, word), chatsMeant(choose.Only(all, isRequest), word)
	onlyRequestsFit := len(requests) > 0 && len(fitting) == 0
	wasRemoved := slices.ContainsFunc(accepted, func(c demes.ChatView) bool { return c.Phase == demes.PhaseRemoved })
	switch {
	case len(requests) > 0 && t.requests == RequestsFirst:
		return chooseChat(requests, word)
	case len(requests) > 0 && len(fitting) > 0 && t.requests == RequestsEqual:
		return demes.ChatView{}, whichChat(append(fitting, requests...))
	case onlyRequestsFit && word == "" && wasRemoved: // the user may mean the chat that they were removed from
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
	asGood := choose.Only(chatsMeant(all, word), isRequest)
	if successors := choose.Only(asGood, func(c demes.ChatView) bool { return c.Anew != nil && c.Anew.Chat == chat.ID }); len(successors) > 0 {
		return demes.ChatView{}, whichChat(append(successors, chat))
	}
	if len(asGood) > 0 {
		t.Warn(fmt.Sprintf("This is for %s, not the request %s", console.InQuotes(chat.Title), titles(asGood)), "To choose a request, use its id.")
	}
	return chat, nil
}

// explainOffered replaces the error about an unknown chat if the word means one that is offered.
func explainOffered(err error, offered []demes.JoinView, word string) error {
	var chats []demes.ChatView
	for _, join := range offered {
		chats = append(chats, demes.ChatView{ID: join.Chat, Title: join.PrivateWith.Name, Phase: demes.PhaseLive})
	}
	if !errors.Is(err, &demes.Error{Code: demes.CodeUnknownChat}) || len(chatsMeant(chats, word)) == 0 {
		return err
	}
	return demes.Problem(demes.CodeWrongPhase, "This chat is not open yet", "It opens after the other person's next visit. To see how far it is: demes chat joins")
}

// displaced returns the other chats that fit a word, and that the user had before somebody else retitled the chosen one.
func (t *Task) displaced(ctx context.Context, chosen demes.ChatView, all []demes.ChatView, word string) []demes.ChatView {
	rivals := choose.Only(all, func(c demes.ChatView) bool {
		return c.ID != chosen.ID && tokenize.FitOf(word, c.Title) > tokenize.Unfit
	})
	if len(rivals) == 0 {
		return nil
	}
	_, retitled := t.history(ctx, chosen)
	return choose.Only(rivals, func(c demes.ChatView) bool {
		entered, _ := t.history(ctx, c)
		return entered.Before(retitled)
	})
}

// history returns when the user came into a chat, and when somebody else gave it its present title.
// What did not happen, or is not known, is zero.
func (t *Task) history(ctx context.Context, chat demes.ChatView) (entered, retitled time.Time) {
	all, _ := client.Get[demes.ChangesView](ctx, t.Node, client.Path("chats", chat.ID, "changes")) // one that is rejoining has none
	isUser := func(p *demes.ChangePerson) bool { return p != nil && p.Account == choose.OwnAccount(chat) }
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
	if others := choose.Only(found, func(c demes.ChatView) bool { return !isRestored(c) }); len(others) == 1 && others[0].Notes && others[0].Phase == demes.PhaseLive {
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
		return demes.ChatView{}, noCurrentChat(all)
	}
	return demes.ChatView{}, demes.Problem(demes.CodeUnknownChat, "You have no chat "+console.InQuotes(wanted), "Choose one with --chat: "+titles(all))
}

// noCurrentChat returns the error for a user whose chats have all ended here, with the reason unless they left.
func noCurrentChat(all []demes.ChatView) error {
	const title = "You are no longer in any of your chats"
	advice := `Choose an earlier one with --chat, create one with demes new "TITLE", or join one with demes join LINK.`
	for _, c := range all {
		if c.Problem != nil && c.Problem.Code == demes.CodeDeviceRevoked {
			return demes.Problem(demes.CodeUnknownChat, c.Problem.Title, "To read an earlier chat, choose it with --chat. "+c.Problem.Detail)
		}
	}
	removed := choose.Only(all, func(c demes.ChatView) bool { return c.Phase == demes.PhaseRemoved })
	if len(removed) > 0 {
		return demes.Problem(demes.CodeUnknownChat, title+": you were removed from "+titles(removed), advice)
	}
	return demes.Problem(demes.CodeUnknownChat, title, advice)
}

// isRestored reports whether a chat came with a backup, and can only be read so far.
func isRestored(c demes.ChatView) bool {
	return c.Problem != nil && c.Problem.Code == demes.CodeRestored
}

// chatsMeant returns the chats that a word fits best. A part of a title as it is written comes
// before the titles that fit only when they are folded, so that a script keeps its chat.
func chatsMeant(all []demes.ChatView, word string) []demes.ChatView {
	if word == "" {
		open := choose.Only(all, func(c demes.ChatView) bool {
			active := c.Phase == demes.PhaseLobby || c.Phase == demes.PhaseLive || c.Phase == rejoining
			return active || isRestored(c)
		})
		if shared := choose.Only(open, func(c demes.ChatView) bool { return !c.Notes }); len(shared) > 0 {
			return shared // a script keeps its chat when the user begins to take notes
		}
		return open
	}
	id, title := func(c demes.ChatView) string { return c.ID }, func(c demes.ChatView) string { return c.Title }
	if found := choose.Named(all, word, id, title); len(found) > 0 {
		return found
	}
	if found := choose.Only(all, func(c demes.ChatView) bool { return strings.Contains(strings.ToLower(c.Title), strings.ToLower(word)) }); len(found) == 1 {
		return found
	}
	if found := tokenize.Best(all, word, tokenize.Folded, title); len(found) > 0 {
		return found
	}
	return choose.Only(all, func(c demes.ChatView) bool { return tokenize.FitOf(word, c.Title) > tokenize.Unfit })
}

func titles(chats []demes.ChatView) string {
	names := make([]string, len(chats))
	for i, chat := range chats {
		names[i] = fmt.Sprintf("%s (%s)", console.InQuotes(chat.Title), wording.Short(chat.ID))
	}
	return strings.Join(names, ", ")
}

// FindPeople finds people of all chats by their names, and returns their accounts.
func (t *Task) FindPeople(ctx context.Context, names []string) (accounts []string, err error) {
	if len(names) == 0 {
		return nil, nil
	}
	list, err := t.Chats(ctx)
	if err != nil {
		return nil, err
	}
	var all demes.ChatView
	for _, chat := range list.Chats {
		all.Me = chat.Me
		all.Members = append(all.Members, chat.Members...)
	}
	if len(choose.OtherPeople(all)) == 0 {
		return nil, demes.Problem(demes.CodeUnknownMember, "You share no chat with anybody yet", "A name works for people who are in one of your chats.")
	}
	for _, name := range names {
		who, err := choose.Person(all, name)
		if err != nil {
			return nil, err
		}
		accounts = append(accounts, who.Account)
	}
	return accounts, nil
}
