package node

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/feature/miniapp"
	"github.com/demes-chat/demes/internal/feature/miniapp/realtime"
	"github.com/demes-chat/demes/internal/feature/multihop"
	"github.com/demes-chat/demes/internal/node/account"
	"github.com/demes-chat/demes/internal/node/admission"
	"github.com/demes-chat/demes/internal/node/links"
	"github.com/demes-chat/demes/internal/node/ops"
	"github.com/demes-chat/demes/internal/node/rounds"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/wire"
)

// route says who handles one kind of frame, and how it reaches a device that is never connected. Exactly one of
// dispatched, mailedAs and notMailed is set.
type route struct {
	// linked handles the frame when it arrives over a link. If it is nil, the chat does (chat/frames.go).
	linked func(p *router, c *chat.Chat, now demes.Now, from demes.DeviceID, f *wire.Frame)
	// dispatched handles the frame when it arrives in a letter, encrypted to this device.
	dispatched func(p *router, c *chat.Chat, from demes.DeviceID, f *wire.Frame)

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

	"Frame.recheck": {notMailed: "a device checks its server on each link"},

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
	"Frame.realtime": {notMailed: onlyNow, linked: func(p *router, c *chat.Chat, _ demes.Now, from demes.DeviceID, f *wire.Frame) {
		miniapp.HandleRealtime(p.realtime, c, from, f.GetRealtime())
	}},
	"Frame.hint": {notMailed: onlyNow, linked: func(p *router, c *chat.Chat, now demes.Now, from demes.DeviceID, f *wire.Frame) {
		p.hints.Handle(c, now, from, f.GetHint(), multihop.Node{Send: p.network.sendLossy, Want: p.links.Want, Typing: p.r.Feed.ShowTyping, Realtime: p.realtime})
	}},
	"Frame.call": {notMailed: onlyNow, linked: func(p *router, c *chat.Chat, now demes.Now, from demes.DeviceID, f *wire.Frame) {
		p.calls.HandleCallPresence(p.r, c, now, from, f.GetCall())
	}},

	// For one device.
	"Frame.offer": {dispatched: func(p *router, c *chat.Chat, from demes.DeviceID, f *wire.Frame) {
		p.invitee.QueueOffer(c, from, f.GetOffer())
	}},
	"Frame.prekeys": {notMailed: "it goes to a server, which reads no letters; without it, a new chat takes more visits"},
	"Frame.vacancy": {dispatched: func(p *router, _ *chat.Chat, from demes.DeviceID, f *wire.Frame) {
		p.vacancies.QueueVacancy(from, f.GetVacancy())
	}},
	"Frame.account_sync": {dispatched: func(p *router, c *chat.Chat, from demes.DeviceID, f *wire.Frame) {
		if c.Roster().IsMine(from) {
			p.document.QueueSync(from, f.GetAccountSync())
		}
	}},
	"Frame.ways": {dispatched: func(p *router, _ *chat.Chat, from demes.DeviceID, f *wire.Frame) {
		p.signal(from, f.GetWays())
	}},

	"JoinAsk.request":     {mailedAs: "LetterBody.join"},
	"JoinAsk.key_package": {mailedAs: "LetterBody.join"},
	"JoinAsk.device":      {mailedAs: "LetterBody.join"},
	"JoinAsk.returns":     {mailedAs: "LetterBody.join"},
	"JoinAsk.revocations": {mailedAs: "LetterBody.join"},
	"JoinAsk.began_ms":    {mailedAs: "LetterBody.join"},
	"JoinAsk.advert":      {mailedAs: "LetterBody.side"},
	"JoinAsk.offer":       {mailedAs: "Frame.offer"},
	"JoinAsk.vacancy":     {mailedAs: "Frame.vacancy"},
	"JoinAsk.own":         {notMailed: "its receiver has left the chat, and may share no other"},
	"JoinAsk.serve":       {notMailed: "a server is always on, and reads no letters"},

	"JoinAsk.holdings":     {notMailed: "it goes to a server, whose mailbox may be what is missing"},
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

// router is the part that passes a chat's frames to the components that handle them in its place.
type router struct {
	runner.NoPart
	r        *runner.Runner
	network  *network
	links    *links.Table
	rounds   *rounds.Rounds
	realtime *realtime.Channels

	calls     *ops.CallOps
	invitee   *admission.Invitee
	vacancies *account.Vacancies
	document  *account.Document

	hints        multihop.Hints
	awaitedRound uint64 // which handles the frames that were mailed to this chat
}

func (p *router) Receive(c *chat.Chat, now demes.Now, from demes.DeviceID, f *wire.Frame) (isTaken bool) {
	handle := routeOf(f).linked
	if handle != nil {
		handle(p, c, now, from, f)
	}
	return handle != nil
}

// Continue handles the frames that have arrived through the chat's mailbox.
func (p *router) Continue(c *chat.Chat) (again bool) {
	received := c.Mailbox().Dispatches().DrainReceived()
	for _, one := range received {
		if handle := routeOf(one.Frame).dispatched; handle != nil {
			handle(p, c, one.From, one.Frame)
		}
	}
	if len(received) > 0 {
		p.awaitedRound = p.rounds.Request()
	}
	c.Mailbox().Dispatches().SetHeld(!p.rounds.IsOver(p.awaitedRound))
	return len(received) > 0
}
