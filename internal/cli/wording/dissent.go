package wording

import (
	"slices"

	"github.com/demes-chat/demes"
)

// DissentAdvice says what to do about members who have a chat in another order.
const DissentAdvice = "This usually fixes itself. If it lasts although you all open DeMes, an admin can remove them."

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
		return Sentence(people) + " has this chat in a different order"
	}
	return Sentence(people) + " have this chat in a different order"
}
