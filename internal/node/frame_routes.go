package node

import (
	"math"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/miniapp"
	"github.com/demes-chat/demes/internal/feature/multihop"
	"github.com/demes-chat/demes/internal/wire"
)

// route says who handles one kind of frame, and how it reaches a device that is never connected. Exactly one of
// dispatched, mailedAs and notMailed is set.
type route struct {
	// linked handles the frame when it arrives over a link. If it is nil, the chat does (chat/frames.go).
	linked func(r *runner, now demes.Now, from demes.DeviceID, f *wire.Frame) error
	// dispatched handles the frame when it arrives in a letter, encrypted to this device.
	dispatched func(r *runner, from demes.DeviceID, f *wire.Frame) error

	mailedAs  string // the protobuf field that carries the same news by mail
	notMailed string // why mail does without it
}

// Reasons that several routes share.
const (
	onlyNow     = "it is outdated within seconds"
	onlyHosted  = "it concerns a host and its links; a leader by mail has neither"
	onlyOfLinks = "it describes a link"
)

// routes has a row for each field of Frame, and of JoinAsk, which devices exchange outside a chat.
var routes = map[string]route{
	"Frame.chat": {mailedAs: "LetterBody.chat"},
	"Frame.line": {mailedAs: "LetterBody.have"},
	"Frame.news": {mailedAs: "LetterBody.revocations"},

	// The log.
	"Frame.events":       {mailedAs: "LetterBody.events"},
	"Frame.settled":      {mailedAs: "LetterBody.order"},
	"Frame.head":         {mailedAs: "LetterBody.order"},
	"Frame.have":         {mailedAs: "LetterBody.have"},
	"Frame.appended":     {mailedAs: "LetterBody.have"},
	"Frame.marks":        {mailedAs: "LetterBody.read"},
	"Frame.fetch":        {mailedAs: "LetterBody.resend"},
	"Frame.lines":        {mailedAs: "LetterBody.side"},
	"Frame.continue_ask": {notMailed: "a device without links continues the chat itself"},
	"Frame.mailbox":      {mailedAs: "Slip.pointer"},

	// The council.
	"Frame.raft":         {mailedAs: "LetterBody.council"},
	"Frame.suspicion":    {mailedAs: "VoterState.rounds"},
	"Frame.judge":        {notMailed: "a leader by mail checks each commit itself"},
	"Frame.handover":     {notMailed: onlyHosted},
	"Frame.handover_ask": {notMailed: onlyHosted},
	"Frame.status":       {notMailed: onlyHosted},
	"Frame.forward":      {notMailed: onlyHosted},
	"Frame.forwarded":    {notMailed: onlyHosted},

	// Keys and contents.
	"Frame.keys_ask":      {mailedAs: "LetterBody.keys"},
	"Frame.keys_info":     {mailedAs: "LetterBody.keys"},
	"Frame.rejoin":        {mailedAs: "LetterBody.keys"},
	"Frame.reveal_ask":    {mailedAs: "LetterBody.ask"},
	"Frame.revealed":      {mailedAs: "LetterBody.enclosures"},
	"Frame.deletions_ask": {mailedAs: "EnclosureAsk.deletions"},
	"Frame.deletions":     {mailedAs: "Enclosed.deletions"},

	// Presence.
	"Frame.latency":     {notMailed: onlyOfLinks},
	"Frame.goodbye":     {notMailed: onlyOfLinks},
	"Frame.power":       {notMailed: onlyOfLinks},
	"Frame.power_heard": {notMailed: onlyOfLinks},
	"Frame.server":      {notMailed: "a keeper writes no letters; an admin puts its offer into the log"},
	"Frame.knock":       {notMailed: "a knocker waits on a link to the member who can admit it"},
	"Frame.typing":      {notMailed: onlyNow},
	"Frame.realtime": {notMailed: onlyNow, linked: func(r *runner, _ demes.Now, from demes.DeviceID, f *wire.Frame) error {
		miniapp.HandleRealtime(&r.realtime, r.chat, from, f.GetRealtime())
		return nil
	}},
	"Frame.hint": {notMailed: onlyNow, linked: func(r *runner, now demes.Now, from demes.DeviceID, f *wire.Frame) error {
		r.hints.Handle(r.chat, now, from, f.GetHint(), multihop.Node{Send: r.sendLossy, Want: r.links.Want, Typing: r.feed.ShowTyping, Realtime: &r.realtime})
		return nil
	}},
	"Frame.call": {notMailed: onlyNow, linked: func(r *runner, now demes.Now, from demes.DeviceID, f *wire.Frame) error {
		r.calls.HandlePresence(r.id, r.callRoom, from, f.GetCall())
		r.chat.At(now).Pushes().Ring(from, f.GetCall(), r.chat.Peers().IsConnected)
		return nil
	}},

	// For one device.
	"Frame.offer": {dispatched: func(r *runner, from demes.DeviceID, f *wire.Frame) error {
		offer := mailedOffer{link: f.GetOffer()}
		if roster := r.chat.Roster(); roster.HasLeftFreely(from) && !r.consent.IsRequest(r.id) {
			offer.leaver = roster.PersonOf(from)
		}
		r.mailedOffers.add(from, offer, MaxBrought)
		return nil
	}},
	"Frame.prepared": {dispatched: func(r *runner, from demes.DeviceID, f *wire.Frame) error {
		r.mailedLists.add(from, f.GetPrepared(), MaxBrought)
		return nil
	}},
	"Frame.prepared_join": {dispatched: func(r *runner, from demes.DeviceID, f *wire.Frame) error {
		r.mailedAnswers.add(from, f.GetPreparedJoin(), MaxBrought)
		return nil
	}},
	"Frame.place": {dispatched: func(r *runner, from demes.DeviceID, f *wire.Frame) error {
		r.mailedPlaces.add(from, f.GetPlace(), MaxBrought)
		return nil
	}},
	"Frame.account_sync": {dispatched: func(r *runner, from demes.DeviceID, f *wire.Frame) error {
		if r.chat.Roster().IsMine(from) {
			r.mailedSyncs.add(from, f.GetAccountSync(), math.MaxInt) // any may be the newest
		}
		return nil
	}},
	"Frame.ways": {dispatched: func(r *runner, from demes.DeviceID, f *wire.Frame) error {
		r.signal(from, f.GetWays())
		return nil
	}},

	"JoinAsk.request":     {mailedAs: "LetterBody.join"},
	"JoinAsk.key_package": {mailedAs: "LetterBody.join"},
	"JoinAsk.device":      {mailedAs: "LetterBody.join"},
	"JoinAsk.returns":     {mailedAs: "LetterBody.join"},
	"JoinAsk.revocations": {mailedAs: "LetterBody.join"},
	"JoinAsk.began_ms":    {mailedAs: "LetterBody.join"},
	"JoinAsk.card":        {mailedAs: "LetterBody.side"},
	"JoinAsk.offer":       {mailedAs: "Frame.offer"},
	"JoinAsk.place":       {mailedAs: "Frame.place"},
	"JoinAsk.own":         {notMailed: "its receiver has left the chat, and may share no other"},
	"JoinAsk.serve":       {notMailed: "a server is always on, and reads no letters"},

	"JoinAsk.account_file": {notMailed: "it goes to a server, which has to know the sending device"},
}

// routeOf returns the route of a frame. It is the zero value for a kind from a newer release.
func routeOf(f *wire.Frame) route {
	m := f.ProtoReflect()
	kind := m.WhichOneof(m.Descriptor().Oneofs().ByName("kind"))
	if kind == nil {
		return route{}
	}
	return routes["Frame."+string(kind.Name())]
}

// handleLinked handles a frame that has arrived over a link.
func (r *runner) handleLinked(now demes.Now, f peerFrame) error {
	if handle := routeOf(f.frame).linked; handle != nil {
		return handle(r, now, f.from, f.frame)
	}
	return r.step(now, f)
}

// handleMailed handles the frames that arrived through the chat's mailbox, and reports whether there were any.
func (r *runner) handleMailed() bool {
	received := r.chat.Mailbox().Dispatches().DrainReceived()
	for _, one := range received {
		handle := routeOf(one.Frame).dispatched
		if handle == nil {
			continue
		}
		if err := handle(r, one.From, one.Frame); err != nil {
			r.log.Debug("a mailed frame was refused", "chat", r.id.Short(), "from", one.From.Short(), "err", err)
		}
	}
	if len(received) > 0 {
		r.awaitedRound = r.rounds.request()
	}
	r.chat.Mailbox().Dispatches().SetHeld(!r.rounds.isOver(r.awaitedRound))
	return len(received) > 0
}
