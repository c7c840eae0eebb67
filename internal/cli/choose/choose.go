// Package choose finds the person or thing that a user means by a name or by the start of an id.
package choose

import (
	"fmt"
	"slices"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/text/tokenize"
)

// minIDPrefix is the length of the shortest id prefix that is accepted.
const minIDPrefix = 4

// Meant returns what a word names: by the start of its id, or by its whole name. A name as it is
// written wins over one in another case, and that over one with other accents or letter forms.
func Meant[T any](all []T, word string, id, name func(T) string) []T {
	if found := Named(all, word, id, name); len(found) > 0 {
		return found
	}
	return tokenize.Best(all, word, tokenize.Folded, name)
}

// Named returns those whose id starts with a word, and those that have it as their name, in the same case if any do.
func Named[T any](all []T, word string, id, name func(T) string) []T {
	if whole := Only(all, func(one T) bool { return id(one) == word }); len(whole) > 0 { // no name can hide an id
		return whole
	}
	best := tokenize.Best(all, word, tokenize.Caseless, name)
	return Only(all, func(one T) bool {
		return BeginsID(word, id(one)) || slices.ContainsFunc(best, func(other T) bool { return name(other) == name(one) })
	})
}

// BeginsID reports whether a word is enough of the start of an id to name it.
func BeginsID(word, id string) bool {
	return len(word) >= minIDPrefix && strings.HasPrefix(id, strings.ToLower(word))
}

// Only returns a copy of a list with the elements for which keep returns true.
func Only[T any](all []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(one T) bool { return !keep(one) })
}

// Peer finds the peer that the user means. what describes the peers in an error message.
func Peer(peers []demes.Peer, wanted, what string) (demes.Peer, error) {
	found := Meant(peers, wanted, func(p demes.Peer) string { return p.Device }, func(p demes.Peer) string { return p.Name })
	return onePeer(found, peers, wanted, what)
}

// Person finds another person in a chat by name, or by the start of an id.
func Person(chat demes.ChatView, wanted string) (demes.MemberView, error) {
	me := OwnAccount(chat)
	people := Only(chat.Members, func(m demes.MemberView) bool { return m.Account != me && !m.Keeper })
	if len(people) == 0 {
		return demes.MemberView{}, demes.Problem(demes.CodeUnknownMember, "You are the only member of this chat", "Invite others with demes invite.")
	}
	return PersonAmong(people, wanted, "other member")
}

// PersonOrKeeper is like Person, and also finds keepers.
func PersonOrKeeper(chat demes.ChatView, wanted string) (demes.MemberView, error) {
	me := OwnAccount(chat)
	others := Only(chat.Members, func(m demes.MemberView) bool { return m.Account != me })
	if len(others) == 0 {
		return Person(chat, wanted)
	}
	return PersonAmong(others, wanted, "other member")
}

// Servers returns one keeper for each origin. A lost server and its replacement have the same, so one that is online
// is preferred. It counts as serving the browser app if either does.
func Servers(chat demes.ChatView) (keepers []demes.MemberView) {
	for _, m := range Only(chat.Members, func(m demes.MemberView) bool { return m.Server != nil }) {
		at := slices.IndexFunc(keepers, func(k demes.MemberView) bool { return k.Server.Origin == m.Server.Origin })
		if at < 0 {
			keepers = append(keepers, m)
			continue
		}
		servesApp := m.Server.ServesApp || keepers[at].Server.ServesApp
		if m.Online {
			keepers[at] = m
		}
		merged := *keepers[at].Server
		merged.ServesApp = servesApp
		keepers[at].Server = &merged
	}
	return keepers
}

// PersonAmong finds a person by the name or id of any of their devices, or by the id of their account.
func PersonAmong(members []demes.MemberView, word, what string) (demes.MemberView, error) {
	found := Only(members, func(m demes.MemberView) bool { return m.Account == word || m.Device == word })
	if len(found) == 0 {
		found = tokenize.Best(members, word, tokenize.Folded, func(m demes.MemberView) string { return m.Name })
		casual := word == strings.ToLower(word) // who takes the name "ben" must not get what is meant for Ben
		found = append(found, Only(members, func(m demes.MemberView) bool {
			byID := BeginsID(word, m.Account) || BeginsID(word, m.Device)
			return byID || casual && tokenize.FitOf(word, m.Name) >= tokenize.Folded
		})...)
	}
	if _, err := onePeer(accountsOf(found), accountsOf(members), word, what); err != nil {
		return demes.MemberView{}, err
	}
	return found[0], nil
}

// accountsOf lists each person once, with the account as the id. A keeper has its device, as in the member list.
func accountsOf(members []demes.MemberView) (people []demes.Peer) {
	for _, m := range members {
		id := m.Account
		if m.Keeper {
			id = m.Device
		}
		if !slices.ContainsFunc(people, func(p demes.Peer) bool { return p.Device == id }) {
			people = append(people, demes.Peer{Device: id, Name: m.Name})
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
		names = append(names, wording.NameOf(&peer))
	}
	switch {
	case len(found) == 1:
		return found[0], nil
	case len(found) > 1:
		return demes.Peer{}, demes.Problem(demes.CodeUnknownMember, fmt.Sprintf("There is more than one %s %s", what, console.InQuotes(wanted)),
			"Use the start of the id instead: "+strings.Join(names, ", "))
	}
	return demes.Peer{}, demes.Problem(demes.CodeUnknownMember, fmt.Sprintf("There is no %s %s", what, console.InQuotes(wanted)),
		"Use a name or the start of an id: "+strings.Join(names, ", "))
}

// OtherPeople lists the people in a chat except the user, each with one device.
func OtherPeople(chat demes.ChatView) (people []demes.MemberView) {
	seen := map[string]bool{OwnAccount(chat): true}
	for _, m := range chat.Members {
		if !seen[m.Account] && !m.Keeper {
			people = append(people, m)
		}
		seen[m.Account] = true
	}
	return people
}

// OwnAccount returns the account of this device in a chat.
func OwnAccount(chat demes.ChatView) string {
	for _, m := range chat.Members {
		if m.Device == chat.Me {
			return m.Account
		}
	}
	return ""
}

// Device returns the id of the one device whose name is text, or whose id begins with it. If there is none, it
// returns text, and the node reports the error.
func Device(all []demes.DeviceView, text string) (string, error) {
	if slices.ContainsFunc(all, func(d demes.DeviceView) bool { return d.Device == text }) { // no name can hide an id
		return text, nil
	}
	found := Only(all, func(d demes.DeviceView) bool { return d.Name == text || strings.HasPrefix(d.Device, text) })
	if len(found) == 0 {
		found = tokenize.Best(all, text, tokenize.Folded, func(d demes.DeviceView) string { return d.Name })
	}
	var names []string
	for _, d := range found {
		names = append(names, wording.NameOf(&demes.Peer{Device: d.Device, Name: d.Name}))
	}
	switch {
	case text == "":
		return "", console.Usagef("the device is empty")
	case len(found) > 1:
		return "", demes.Problem(demes.CodeBadInput, "This fits several of your devices", "Nothing was changed. Use the start of the id instead: "+strings.Join(names, ", "))
	case len(found) == 1:
		return found[0].Device, nil
	}
	return text, nil
}
