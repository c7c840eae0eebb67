package account

import (
	"context"
	"maps"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/mailbox/dispatch"
	"github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/wire"
)

// vacancy is the place of a revoked device in a chat, which another device of its account may take.
type vacancy struct {
	chat demes.ChatID
	to   wire.AccountDevice
}

func (v vacancy) topic() string { return "place " + v.chat.String() }

// QueueVacancy queues the offer of a vacancy that a letter has brought.
func (vs *Vacancies) QueueVacancy(from demes.DeviceID, offer *wire.AddedChat) {
	vs.mailed.Add(from, offer, join.MaxBrought)
}

// TakeMailedVacancies handles the queued offers.
func (vs *Vacancies) TakeMailedVacancies() (isDone bool) {
	return vs.mailed.Handle(vs.cfg.Log, vs.HandleVacancy)
}

// MailVacancies mails each open vacancy through another chat, until the device has joined. Calls must not overlap.
func (vs *Vacancies) MailVacancies(ctx context.Context) {
	seen := vs.mailableVacancies()
	// A vacancy must last for two rounds, because the entry that fills it may be on its way to this device.
	open := maps.Clone(seen)
	maps.DeleteFunc(open, func(v vacancy, _ demes.ChatID) bool { return vs.seen[v] == demes.ChatID{} })
	vs.seen = seen
	for v, carrier := range vs.queued {
		if open[v] != carrier {
			vs.cfg.Directory.InMailbox(ctx, carrier, func(q *dispatch.Queue) { q.Withdraw(v.to.Device, v.topic()) })
		}
	}
	for v, carrier := range open {
		if vs.queued[v] != carrier && vs.mailVacancy(ctx, v, carrier) != nil {
			delete(open, v) // the next round retries it
		}
	}
	vs.queued = open
}

// mailableVacancies returns the vacancies of other people in chats with a mailbox, each with a chat that reaches its
// device.
func (vs *Vacancies) mailableVacancies() map[vacancy]demes.ChatID {
	if len(vs.cfg.Revocations.Devices()) == 0 {
		return nil
	}
	open := map[vacancy]demes.ChatID{}
	for _, r := range vs.cfg.Chats.All() {
		readers := vs.cfg.Directory.MailReaders(r)
		if len(readers) == 0 || !r.HasReadMail() {
			continue
		}
		for _, account := range r.Summary().Vacant {
			for device, carrier := range vs.cfg.Directory.CarriersTo(account) {
				if _, isMember := readers[device]; !isMember && account != vs.cfg.Me.Account {
					open[vacancy{r.ID, wire.AccountDevice{Account: account, Device: device}}] = carrier
				}
			}
		}
	}
	return open
}

// mailVacancy queues the offer of a vacancy in the mailbox of the carrier chat.
func (vs *Vacancies) mailVacancy(ctx context.Context, v vacancy, carrier demes.ChatID) error {
	offer, err := vs.cfg.Chats.Read(ctx, v.chat, func(r *runner.Runner, c *chat.Chat) (*wire.AddedChat, error) { return vs.vacancyFor(r, c, v.to), nil })
	if offer == nil {
		return err
	}
	d := dispatch.Dispatch{
		To: v.to.Device, Topic: v.topic(), Version: demes.Sum(wire.Marshal(&wire.AddedChat{Relays: offer.GetRelays()})),
		Frame: &wire.Frame{Kind: &wire.Frame_Vacancy{Vacancy: offer}}, TTL: join.PromptTTL.Milliseconds(), Steps: []string{join.Step(v.chat)},
	}
	vs.cfg.Directory.InMailbox(ctx, carrier, func(q *dispatch.Queue) { q.Send(d) })
	return nil
}
