package api

import (
	"maps"
	"reflect"

	"github.com/demes-chat/demes"
)

// maxRemembered limits the unsettled messages that a brief stream remembers. Others are sent in full again.
const maxRemembered = 256

// messageKey identifies a message across all chats.
type messageKey struct{ chat, id string }

// sentViews holds the unsettled messages that one client has received, as it has last received them.
type sentViews map[messageKey]demes.MessageView

// abbreviate returns what a client that has asked for brief events gets for event: a PlacedEvent if it has all the
// settled messages already, and otherwise the whole event.
func (sent sentViews) abbreviate(event demes.LiveEvent) any {
	places := sent.placesOf(event)
	sent.record(event)
	if places == nil {
		return shownEvent(event)
	}
	return PlacedEvent{EventPlace{event.Seq, event.Run}, eventPlaced, event.Chat, places}
}

// placesOf returns the positions of an event's settled messages, or nil if anything else about one of them is news.
func (sent sentViews) placesOf(event demes.LiveEvent) (places []MessagePlace) {
	if event.Type != "settled" {
		return nil
	}
	for _, m := range event.Messages {
		known, isKnown := sent[messageKey{event.Chat, m.ID}]
		known.Position, known.State, known.HeldBy = m.Position, demes.StateSettled, m.HeldBy
		if !isKnown || m.Position == nil || !reflect.DeepEqual(known, m) {
			return nil
		}
		places = append(places, MessagePlace{m.ID, *m.Position, m.HeldBy})
	}
	return places
}

// record remembers the unsettled messages of an event, and forgets those that have settled or are deleted.
func (sent sentViews) record(event demes.LiveEvent) {
	if event.Type == "deleted" || event.Type == "cleared" {
		maps.DeleteFunc(sent, func(key messageKey, _ demes.MessageView) bool { return key.chat == event.Chat })
	}
	for _, m := range event.Messages {
		delete(sent, messageKey{event.Chat, m.ID})
	}
	m := event.Message
	if m == nil {
		return
	}
	key := messageKey{event.Chat, m.ID}
	delete(sent, key)
	if m.Position != nil || m.Deleted {
		return
	}
	if len(sent) >= maxRemembered {
		clear(sent) // some of them may never settle
	}
	sent[key] = *m
}
