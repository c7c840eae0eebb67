package wording

import (
	"slices"
	"strings"

	"github.com/demes-chat/demes"
)

// DissentAdvice says what to do about members who have a chat in another order.
const DissentAdvice = "This usually fixes itself. If it lasts although you all open DeMes, an admin can remove them."

const oneDissents = " has this chat in a different order"

// Dissent names the members who have a chat in another order. It is empty if there are none.
func Dissent(chat demes.ChatView) string {
	var people []demes.Peer
	for _, device := range chat.Dissenters {
		if person := (demes.Peer{Name: device.Name}); !slices.Contains(people, person) {
			people = append(people, person)
		}
	}
	switch len(people) {
	case 0:
		return ""
	case 1:
		return Sentence(people) + oneDissents
	}
	return Sentence(people) + " have this chat in a different order"
}

// RepeatsDissent reports whether the text of a live event only names a dissenter, as Dissent does for its chat.
func RepeatsDissent(text string) bool { return strings.HasSuffix(text, oneDissents) }
