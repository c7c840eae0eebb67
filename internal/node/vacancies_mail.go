package node

import (
	"context"
	"maps"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/mailbox/dispatch"
	"github.com/demes-chat/demes/internal/wire"
)

// vacancy is the place of a revoked device in a chat, which another device of its account may take.
type vacancy struct {
	chat demes.ChatID
	to   wire.AccountDevice
}

func (v vacancy) topic() string { return "place " + v.chat.String() }

// exchangeVacanciesByMail takes the places that were offered by mail. It mails each open vacancy through another
// chat, until the device has joined.
func (a *announcer) exchangeVacanciesByMail(ctx context.Context) {
	handleEach(a, &a.chats.mailedPlaces, a.handleVacancy)
	seen := a.chats.mailableVacancies()
	// A vacancy must last for two rounds, because the entry that fills it may be on its way to this device.
	open := maps.Clone(seen)
	maps.DeleteFunc(open, func(v vacancy, _ demes.ChatID) bool { return a.placesSeen[v] == demes.ChatID{} })
	a.placesSeen = seen
	for v, carrier := range a.placesMailed {
		if open[v] != carrier {
			a.chats.inMailbox(ctx, carrier, func(q *dispatch.Queue) { q.Withdraw(v.to.Device, v.topic()) })
		}
	}
	for v, carrier := range open {
		if a.placesMailed[v] != carrier && a.chats.mailVacancy(ctx, v, carrier) != nil {
			delete(open, v) // the next round retries it
		}
	}
	a.placesMailed = open
}

// mailableVacancies returns the vacancies of other people in chats with a mailbox, each with a chat that reaches its
// device.
func (cs *chats) mailableVacancies() map[vacancy]demes.ChatID {
	if len(cs.revocations.Devices()) == 0 {
		return nil
	}
	open := map[vacancy]demes.ChatID{}
	for _, r := range cs.runners() {
		readers := r.mailReaders()
		if len(readers) == 0 || !r.hasReadMail.Load() {
			continue
		}
		for _, account := range r.members.Load().vacant {
			for device, carrier := range cs.carriersTo(account) {
				if _, isMember := readers[device]; !isMember && account != cs.me.Account {
					open[vacancy{r.id, wire.AccountDevice{Account: account, Device: device}}] = carrier
				}
			}
		}
	}
	return open
}

// mailVacancy queues the offer of a vacancy in the mailbox of the carrier chat.
func (cs *chats) mailVacancy(ctx context.Context, v vacancy, carrier demes.ChatID) error {
	place, err := readChat(ctx, cs, v.chat, func(r *runner, c *chat.Chat) (*wire.AddedChat, error) { return r.vacancyFor(c, v.to), nil })
	if place == nil {
		return err
	}
	d := dispatch.Dispatch{
		To: v.to.Device, Topic: v.topic(), Version: demes.Sum(wire.Marshal(&wire.AddedChat{Relays: place.GetRelays()})),
		Frame: &wire.Frame{Kind: &wire.Frame_Place{Place: place}}, TTL: offerTTL.Milliseconds(), Steps: []string{joinStep(v.chat)},
	}
	cs.inMailbox(ctx, carrier, func(q *dispatch.Queue) { q.Send(d) })
	return nil
}
