package server

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/mailbox"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/text/pasted"
	"github.com/demes-chat/demes/internal/wire"
)

// Value is the key under which the offers are stored, as JSON.
var Value = storekey.NewChat("servers", storekey.OfChat, storekey.KeptOnRejoin)

// offer is a keeper's last offer.
type offer struct {
	Origin    string
	Relay     string // the URL of the chat's mailbox there
	ServesApp bool
	HasServed bool // keys that it may have taken stay taken
	Answered  bool // by the user, or by another admin who accepted it

	TakesChats bool `json:",omitempty"`

	Warnings session.ServerWarnings `json:",omitzero"`
	Calls    callRelay              `json:",omitzero"`

	IsProved bool `json:",omitempty"` // its origin has answered for it, and since then for no other keeper

	isCurrent bool // it was received in this run
	isDue     bool // its pass has yet to be compared with the chat's relays
}

// Offers holds what the chat's servers have offered to this member.
type Offers struct {
	facts    *session.Facts
	roster   *session.Roster
	peers    *session.Peers
	out      *session.Turn
	contents *contents.Contents
	mailbox  *mailbox.Mailbox

	all    map[demes.DeviceID]offer
	claims map[demes.DeviceID]claim
}

// NewOffers returns the offers of a chat.
func NewOffers(facts *session.Facts, roster *session.Roster, peers *session.Peers, out *session.Turn, c *contents.Contents, m *mailbox.Mailbox) *Offers {
	return &Offers{
		facts: facts, roster: roster, peers: peers, out: out, contents: c, mailbox: m,
		all: map[demes.DeviceID]offer{}, claims: map[demes.DeviceID]claim{},
	}
}

// Restore loads the stored offers.
func (o *Offers) Restore(values journal.Values) {
	var stored map[demes.DeviceID]offer
	_ = json.Unmarshal(values[Value], &stored) // servers repeat what is missing
	maps.Copy(o.all, stored)
}

// put stores a keeper's offer, and drops those of former keepers.
func (o *Offers) put(keeper demes.DeviceID, one offer) {
	o.all[keeper] = one
	maps.DeleteFunc(o.all, func(d demes.DeviceID, _ offer) bool { return o.facts.State().Keepers[d] == nil })
	value, _ := json.Marshal(o.all) // never fails
	o.out.Put(Value, value)
	o.out.Notify(session.Notice{Kind: session.NoticeMembers})
}

// Step handles a keeper's offer. It reports whether that counts, or waits for its proof.
func (o *Offers) Step(from demes.DeviceID, m *wire.ServerOffer) (counts bool, err error) {
	address, _ := pasted.WebApp(m.GetOrigin()) // empty if it is invalid
	isValid := address == m.GetOrigin()+"/" && wire.ValidServerPass(m.GetPass()) && wire.ValidRelays([]string{o.relayOf(m)})
	if !isValid || o.facts.State().Keepers[from] == nil {
		return false, fmt.Errorf("offer of a server from %s: %w", from.Short(), wire.ErrInvalid)
	}
	if last := o.all[from]; !last.IsProved || last.Origin != m.GetOrigin() {
		o.hold(from, m)
		return false, nil
	}
	delete(o.claims, from)
	o.apply(from, m)
	return true, nil
}

func (o *Offers) relayOf(m *wire.ServerOffer) string {
	return wire.ServerRelay(m.GetOrigin(), wire.ServerTag(o.facts.State().Group.ID()), m.GetPass())
}

// apply stores the offer of a keeper that has proved its origin.
func (o *Offers) apply(from demes.DeviceID, m *wire.ServerOffer) {
	last, relay := o.all[from], o.relayOf(m)
	isSame := last.Relay == relay && last.ServesApp == m.GetServesApp() && last.TakesChats == m.GetTakesChats()
	hasSameState := last.Warnings == warningsOf(m) && last.Calls == callRelayOf(m.GetCalls())
	if last.isCurrent && isSame && hasSameState {
		return
	}
	asksForMore := last.Origin != m.GetOrigin() || m.GetServesApp() && !last.ServesApp
	o.put(from, offer{
		Origin: m.GetOrigin(), Relay: relay, ServesApp: m.GetServesApp(), HasServed: last.HasServed || m.GetServesApp(),
		Answered: last.Answered && !asksForMore, TakesChats: m.GetTakesChats(), isCurrent: true, isDue: true,
		Warnings: warningsOf(m), Calls: callRelayOf(m.GetCalls()), IsProved: true,
	})
}

// Review gives the chat the new pass of a server that it uses, if the user may choose relays. It waits until this
// device has the keeper's log, in which another admin may have done so.
func (o *Offers) Review() {
	if len(o.all) == 0 {
		return
	}
	for _, d := range demes.SortedDevices(o.all) {
		one := o.all[d]
		hasItsLog := o.peers.IsConnected(d) && o.peers.SettledBy(d) <= o.facts.State().Head.Index
		if one.isDue && hasItsLog && o.mailbox.Boxes().MaySetRelays() {
			relays, spares := o.chosenRelays()
			_ = o.mailbox.Boxes().SetRelays(one.renew(relays), one.renew(spares)...) // the old pass works on, until the next start tries again
			one.isDue = false
			o.all[d] = one
		}
		if !one.Answered && one.isAmong(o.mailbox.Boxes().Relays()) && o.isAccepted(one) {
			one.Answered = true
			o.put(d, one)
		}
	}
}

func (o *Offers) chosenRelays() (relays, spares []string) {
	unsettled := o.contents.Views().Provisional().Unsettled
	return o.mailbox.Boxes().ProvisionalRelays(unsettled), o.mailbox.Boxes().ProvisionalSpares(unsettled)
}

// isAt reports whether a URL is that of the offered mailbox, with any pass.
func (one offer) isAt(url string) bool { return wire.WithoutPass(url) == wire.WithoutPass(one.Relay) }

func (one offer) isAmong(urls []string) bool { return slices.ContainsFunc(urls, one.isAt) }

// renew returns the URLs with the offer's pass.
func (one offer) renew(urls []string) []string {
	urls = slices.Clone(urls)
	if at := slices.IndexFunc(urls, one.isAt); at >= 0 {
		urls[at] = one.Relay
	}
	return urls
}

// isWebApp reports whether the chat's invite links lead to the server.
func (o *Offers) isWebApp(one offer) bool {
	address, _ := o.contents.Views().Provisional().WebApp()
	return address == one.Origin+"/"
}

// isAccepted reports whether the chat uses all that is offered.
func (o *Offers) isAccepted(one offer) bool {
	relays, _ := o.chosenRelays()
	return one.isAmong(relays) && (!one.ServesApp || o.isWebApp(one))
}

// View describes a keeper as a server. It returns nil if the keeper has offered nothing, or is replaced.
func (o *Offers) View(keeper demes.DeviceID) *demes.ServerView {
	one, exists := o.all[keeper]
	if !exists || o.facts.State().Keepers[keeper] == nil || o.IsReplaced(keeper) {
		return nil
	}
	hasServed := false // also by a keeper that it has replaced
	for _, other := range o.all {
		hasServed = hasServed || other.Origin == one.Origin && other.HasServed
	}
	relays, _ := o.chosenRelays()
	callPort, isCallPortClosed := one.shownCallPort()
	return &demes.ServerView{
		Keeper: keeper.String(), Origin: one.Origin, ServesApp: hasServed || o.isWebApp(one), InUse: one.isAmong(relays), TakesChats: one.TakesChats,
		SendsPushes: true, ShowsCards: true, Room: one.Warnings.Room, CertificateEnds: one.certificateEnds(),
		CallPort: callPort, CallPortClosed: isCallPortClosed,
	}
}

// Question returns the server about which the user has to decide, or nil.
func (o *Offers) Question() *demes.ServerView {
	for _, d := range o.ActiveKeepers() {
		one, exists := o.all[d]
		isUnanswered := exists && !one.Answered
		if isUnanswered && o.mailbox.Boxes().MaySetRelays() && !o.isAccepted(one) {
			return o.View(d)
		}
	}
	return nil
}

// Relay returns the URL of the mailbox that a keeper has offered, or "".
func (o *Offers) Relay(keeper demes.DeviceID) string {
	if o.facts.State().Keepers[keeper] == nil {
		return ""
	}
	return o.all[keeper].Relay
}

// Endpoints returns where the chat's keepers are servers, by their offers and by their addresses in the log.
func (o *Offers) Endpoints() (all mailbox.Servers) {
	for d := range o.facts.State().Keepers {
		all = append(all, o.endpointsOf(d)...)
	}
	slices.Sort(all)
	return all
}

// endpointsOf is Endpoints for one of the chat's keepers.
func (o *Offers) endpointsOf(keeper demes.DeviceID) mailbox.Servers {
	return slices.Concat(mailbox.ServersAt(o.Relay(keeper)), mailbox.ServerOfKeeper(o.facts.State().Keepers[keeper].Addresses))
}

// IsKnown reports whether a server's mailbox was offered to the chat, or is in use.
func (o *Offers) IsKnown(url string) bool {
	relays, spares := o.chosenRelays()
	known := slices.Concat(relays, spares)
	for d := range o.all {
		known = append(known, o.Relay(d))
	}
	return slices.Contains(known, url)
}

// CheckAnswer returns an error if the user cannot decide about a keeper's offer.
func (o *Offers) CheckAnswer(keeper demes.DeviceID) error {
	if o.Relay(keeper) == "" {
		return demes.Problem(demes.CodeBadInput, "This chat has no such server", "Start the server with: demes serve --web NAME")
	}
	return o.mailbox.Boxes().CheckSetRelays()
}

// Answer applies the user's decision. A yes makes the server the chat's only relay, and its browser app the chat's.
// A no takes both out of the chat.
func (o *Offers) Answer(keeper demes.DeviceID, use bool) error {
	if err := o.AnswerForMailbox(keeper, use); err != nil {
		return err
	}
	one := o.all[keeper]
	switch {
	case !o.roster.HasAdminRights(o.facts.Self(), 0): // in a chat of two, the other person may choose only the relays
	case use && one.ServesApp && !o.isWebApp(one):
		return o.contents.Metadata().SetWebApp(one.Origin + "/")
	case !use && o.isWebApp(one):
		return o.contents.Metadata().SetWebApp("")
	}
	return nil
}

// AnswerForMailbox is Answer without a change of the browser app.
func (o *Offers) AnswerForMailbox(keeper demes.DeviceID, use bool) error {
	if err := o.CheckAnswer(keeper); err != nil {
		return err
	}
	if err := o.applyToRelays(o.all[keeper], use); err != nil {
		return err
	}
	return o.Dismiss(keeper)
}

// Dismiss ends the question about a keeper's offer on this device, and changes nothing in the chat.
func (o *Offers) Dismiss(keeper demes.DeviceID) error {
	if err := o.CheckAnswer(keeper); err != nil {
		return err
	}
	one := o.all[keeper]
	one.Answered = true
	o.put(keeper, one)
	return nil
}

func (o *Offers) applyToRelays(one offer, use bool) error {
	relays, spares := o.chosenRelays()
	switch {
	case !use:
		return o.mailbox.Boxes().SetRelays(slices.DeleteFunc(slices.Clone(relays), one.isAt), slices.DeleteFunc(slices.Clone(spares), one.isAt)...)
	case one.isAmong(relays):
		return nil
	}
	return o.mailbox.Boxes().SetRelays([]string{one.Relay})
}
