// Package wording puts chats, messages and people into the words that several commands print.
package wording

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/console"
)

// Short is the start of an id, as commands show it.
func Short(id string) string { return id[:min(shortID, len(id))] }

// shortID is how many characters of an id are shown.
const shortID = 8

// NameOf shows a peer with the start of its id.
func NameOf(peer *demes.Peer) string {
	if peer == nil {
		return "-"
	}
	return fmt.Sprintf("%s (%s)", peer.Name, Short(peer.Device))
}

// nameList lists the names of peers, each once, with a conjunction before the last.
func nameList(peers []demes.Peer, conjunction string) string {
	var names []string
	for _, peer := range peers {
		if !slices.Contains(names, peer.Name) {
			names = append(names, peer.Name)
		}
	}
	if last := len(names) - 1; last > 0 {
		return console.Plain(strings.Join(names[:last], ", ") + " " + conjunction + " " + names[last])
	}
	return console.Plain(strings.Join(names, ""))
}

// Sentence lists the names of peers, each once: "Ann, Bo and Cy".
func Sentence(peers []demes.Peer) string { return nameList(peers, "and") }

// Minute is how commands show a time.
func Minute(at time.Time) string { return at.Local().Format("2006-01-02 15:04") }

// Milliseconds shows a delay, or a dash if it is not known.
func Milliseconds(rtt *float64) string {
	if rtt == nil {
		return "-"
	}
	return fmt.Sprintf("%.1f ms", *rtt)
}

// Verification says whether the user has verified a person.
func Verification(v demes.SafetyView) string {
	switch {
	case v.Verified:
		return "verified"
	case v.Changed:
		return "has a new device; compare the safety number again"
	}
	return "not verified"
}

// InColumns numbers words, four on each line.
func InColumns(words []string) string {
	const columns = 4
	var out strings.Builder
	for i, word := range words {
		cell := fmt.Sprintf("%2d. %-9s", i+1, console.Plain(word))
		if i%columns == columns-1 || i == len(words)-1 {
			cell = strings.TrimRight(cell, " ") + "\n"
		}
		out.WriteString(cell)
	}
	return out.String()
}
