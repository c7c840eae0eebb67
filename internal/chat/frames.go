package chat

import (
	"cmp"
	"reflect"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// frameKind holds the handler and rules for one kind of frame. The zero values are the strictest: only members in
// this line may send the frame, and it is sent after a disk sync because it may make a promise.
type frameKind struct {
	from    senders
	former  bool         // a former member may send it, and is informed that it is out
	anyLine bool         // it is accepted from a device in another line
	when    session.When // the durability that it waits for before it is sent
	step    func(c *Chat, from demes.DeviceID, f *wire.Frame) error
}

// senders specifies which devices may send a kind of frame.
type senders int

const (
	members    senders = iota
	keepersToo         // members and keepers; a keeper only stores and relays
	formerToo          // members and former ones: a voter signs its own removal
	// anybody admits any device: the sender may have been added in entries that this device lacks, or be a removed
	// voter that serves until it is replaced. The contents of such frames are validated anyway.
	anybody
)

// include reports whether device d is one of the permitted senders.
func (s senders) include(state *ledger.State, d demes.DeviceID) bool {
	if s == anybody || state.Members[d] != nil {
		return true
	}
	_, isFormer := state.Gone[d]
	if s == formerToo {
		return isFormer
	}
	return s == keepersToo && state.Keepers[d] != nil
}

// frameKinds maps every frame type to its handler and rules.
var frameKinds = map[reflect.Type]frameKind{
	// The log.
	reflect.TypeFor[*wire.Frame_Events](): {from: keepersToo, anyLine: true, when: session.AtOnce, step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		c.fanout.RecordWrite(from)
		return c.stepEvents(from, f.GetEvents())
	}},
	reflect.TypeFor[*wire.Frame_Appended](): {from: keepersToo, anyLine: true, step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		c.replication.StepAppended(from, f.GetAppended())
		c.receipts.Collector().Step(from, f.GetLine(), f.GetAppended().GetReceipts())
		c.outbox.SaveAcknowledged()
		return nil
	}},
	reflect.TypeFor[*wire.Frame_Have](): {from: keepersToo, anyLine: true, former: true, step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		return c.stepHave(from, f.GetHave())
	}},
	reflect.TypeFor[*wire.Frame_Fetch](): {from: keepersToo, anyLine: true, former: true, when: session.Unstored, step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		if f.GetFetch().GetHistory() {
			return c.history.Serve(from, f.GetFetch())
		}
		return c.replication.HandleFetch(from, f.GetFetch())
	}},
	reflect.TypeFor[*wire.Frame_Settled](): {from: anybody, anyLine: true, step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		err := c.replication.StepSettled(from, f.GetSettled())
		c.hosts.Raft().ReleaseSnapshot(c.facts.Now(), c.facts.State().Head.Index)
		return err
	}},
	reflect.TypeFor[*wire.Frame_Lines](): {from: keepersToo, anyLine: true, step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		return c.recovery.StepLines(from, f.GetLines())
	}},
	reflect.TypeFor[*wire.Frame_ContinueAsk](): {step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		c.recovery.StepContinueAsk()
		return nil
	}},

	// The council and its host.
	reflect.TypeFor[*wire.Frame_Raft](): {from: anybody, step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		return c.stepRaft(from, f.GetRaft())
	}},
	reflect.TypeFor[*wire.Frame_Suspicion](): {step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		if g := c.hosts.Raft().Group(); g != nil {
			c.heartbeat.Alarm()
			g.HandleSuspicion(c.facts.Now(), from, f.GetSuspicion())
		}
		return nil
	}},
	reflect.TypeFor[*wire.Frame_Handover](): {step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		if g := c.hosts.Raft().Group(); g != nil {
			return g.HandleHandover(c.facts.Now(), from, f.GetHandover())
		}
		return nil
	}},
	reflect.TypeFor[*wire.Frame_HandoverAsk](): {step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		return c.hosting.StepHandoverAsk(from, f.GetHandoverAsk())
	}},
	reflect.TypeFor[*wire.Frame_Latency](): {when: session.AtOnce, step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		c.hosting.StepLatency(from, f.GetLatency())
		return nil
	}},
	reflect.TypeFor[*wire.Frame_Status](): {step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		if m := f.GetStatus(); c.hosting.StepStatus(from, m) && m.GetHead() != nil {
			c.proofs.Add(m.GetHead())
			return c.audit.StepHead(from, m.GetHead())
		}
		return nil
	}},
	reflect.TypeFor[*wire.Frame_Forward](): {when: session.AtOnce, step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		return c.fanout.StepForward(from, f.GetForward())
	}},
	reflect.TypeFor[*wire.Frame_Forwarded](): {when: session.AtOnce, step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		c.fanout.StepForwarded(from, f.GetForwarded())
		return nil
	}},
	reflect.TypeFor[*wire.Frame_Head](): {from: formerToo, step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		c.proofs.Add(f.GetHead())
		return c.audit.StepHead(from, f.GetHead())
	}},
	reflect.TypeFor[*wire.Frame_Judge](): {step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		return c.hosting.Sequencer().StepJudge(from, f.GetJudge())
	}},

	// What members report about themselves.
	reflect.TypeFor[*wire.Frame_Marks](): {when: session.WithNextSync, step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		c.hosting.Marks().StepMarks(from, f.GetMarks())
		c.readSync.handleReadAhead(from, f.GetMarks())
		return nil
	}},
	reflect.TypeFor[*wire.Frame_Typing](): {anyLine: true, when: session.AtOnce, step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		c.out.Notify(session.Notice{Kind: session.NoticeTyping, Peer: from})
		return nil
	}},
	reflect.TypeFor[*wire.Frame_Power](): {from: keepersToo, anyLine: true, step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		c.links.stepPower(from, f.GetPower())
		return nil
	}},
	reflect.TypeFor[*wire.Frame_PowerHeard](): {from: keepersToo, anyLine: true, step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		c.links.stepPowerHeard(from, f.GetPowerHeard())
		return nil
	}},
	reflect.TypeFor[*wire.Frame_Goodbye](): {from: keepersToo, anyLine: true, step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		c.links.stepGoodbye(from)
		return nil
	}},
	reflect.TypeFor[*wire.Frame_Knock](): {anyLine: true, step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		return c.membership.JoinServer().StepKnock(from, f.GetKnock())
	}},

	// Keys and contents.
	reflect.TypeFor[*wire.Frame_KeysAsk](): {anyLine: true, step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		c.hosting.Sequencer().AllowRejoin(from)
		return c.keys.StepKeysAsk(from, f.GetKeysAsk())
	}},
	reflect.TypeFor[*wire.Frame_KeysInfo](): {anyLine: true, step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		return c.keys.StepKeysInfo(from, f.GetKeysInfo())
	}},
	reflect.TypeFor[*wire.Frame_Rejoin](): {anyLine: true, step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		c.membership.StepRejoin(from, f.GetRejoin())
		c.stageCommit()
		return nil
	}},
	reflect.TypeFor[*wire.Frame_RevealAsk](): {anyLine: true, step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		return c.contents.Fetcher().StepRevealAsk(from, f.GetRevealAsk())
	}},
	reflect.TypeFor[*wire.Frame_Revealed](): {anyLine: true, step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		c.membership.HandleRemovalProofs(f.GetRevealed().GetRemovals())
		return c.contents.Fetcher().StepRevealed(from, f.GetRevealed())
	}},
	reflect.TypeFor[*wire.Frame_DeletionsAsk](): {anyLine: true, step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		return c.contents.Fetcher().StepDeletionsAsk(from, f.GetDeletionsAsk())
	}},
	reflect.TypeFor[*wire.Frame_Deletions](): {anyLine: true, step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		return c.contents.Fetcher().StepDeletions(from, f.GetDeletions())
	}},
	reflect.TypeFor[*wire.Frame_Mailbox](): {step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		c.mailbox.StepMailbox(from, f.GetMailbox())
		return nil
	}},
	reflect.TypeFor[*wire.Frame_Server](): {from: keepersToo, anyLine: true, step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		counts, err := c.servers.Step(from, f.GetServer())
		if counts {
			c.pushMemos.Step(from, f.GetServer())
		}
		return err
	}},
	reflect.TypeFor[*wire.Frame_Prekeys](): {from: keepersToo, anyLine: true, step: func(c *Chat, from demes.DeviceID, f *wire.Frame) error {
		return c.prekeys.Step(from, f.GetPrekeys())
	}},

	// The node handles these frames, and never passes them to a chat.
	reflect.TypeFor[*wire.Frame_Realtime]():    {},
	reflect.TypeFor[*wire.Frame_Hint]():        {},
	reflect.TypeFor[*wire.Frame_Offer]():       {},
	reflect.TypeFor[*wire.Frame_Vacancy]():     {},
	reflect.TypeFor[*wire.Frame_Ways]():        {},
	reflect.TypeFor[*wire.Frame_AccountSync](): {},
	reflect.TypeFor[*wire.Frame_Call]():        {},
}

// kindOf returns the handler and the send and receive rules for frame f. The handler is nil for an unknown frame
// type from a newer release.
func kindOf(f *wire.Frame) frameKind { return frameKinds[reflect.TypeOf(f.GetKind())] }

// resolveWhen decides, for each frame, whether it must wait for a disk sync before it is sent. Frames without an
// explicit setting get the default of their type.
func resolveWhen(frames []session.Outgoing) {
	for i, f := range frames {
		frames[i].When = cmp.Or(f.When, kindOf(f.Frame).when, session.AfterSync)
	}
}
