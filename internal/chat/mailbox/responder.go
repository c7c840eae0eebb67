package mailbox

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/history"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// responder builds the enclosures that other members have requested. It has no state.
type responder struct {
	localLog
	roster *session.Roster

	contents *contents.Contents
	history  *history.History

	requester *requester
}

// answer returns the response to a member's encoded request, or nil if this device can supply nothing.
func (rp *responder) answer(to demes.DeviceID, request []byte) *wire.Enclosure {
	ask, out := &wire.EnclosureAsk{}, &wire.Enclosed{}
	if rp.roster.IsOut(to) || wire.Unmarshal(request, ask) != nil {
		return nil
	}
	if ask.GetDeletions() != nil {
		out.Deletions = rp.contents.Fetcher().SupplyDeletions(to, ask.GetDeletions())
	}
	var at, rest *wire.HistoryCursor
	refs := ask.GetContents()
	if rp.canServePart(to, ask) {
		at, rest = ask.GetCursor(), rp.addPart(out, to, ask)
		if at.GetEntry() == 1 && rest.GetEntry() != 0 {
			out.Newest = rp.contents.Newest().For(to, ask.GetHistory(), rp.partBytes()/2)
		}
		refs = slices.DeleteFunc(refs, func(ref *wire.EventRef) bool { return rp.hasSettledBy(wire.GetRef(ref), at.GetContent()) })
	}
	out.Contents = append(out.Contents, rp.contents.Fetcher().Supply(to, refs, MaxEnclosed-proto.Size(out))...)
	out.Contents = rp.withoutDeleted(out.Contents)
	if at == nil && proto.Size(out) == 0 {
		return nil
	}
	one, err := wire.Enclose(ask.GetKey(), out)
	if err != nil {
		return nil
	}
	one.From, one.Rest = at, rest
	return one
}

// withoutDeleted drops the contents whose deletion is pending. By mail, that can last for days.
func (rp *responder) withoutDeleted(all []*wire.Content) []*wire.Content {
	deleted := rp.contents.Views().Provisional().Deleted
	return slices.DeleteFunc(all, func(c *wire.Content) bool {
		return deleted[demes.EventID{Device: wire.Device(c.GetDevice()), Seq: c.GetSeq()}]
	})
}

// canServePart reports whether a request names a part of a history that this device has and may give.
func (rp *responder) canServePart(to demes.DeviceID, ask *wire.EnclosureAsk) bool {
	at := ask.GetCursor()
	first := cmp.Or(at.GetEntry(), max(rp.facts.State().MayReadFrom(to), 1))
	isReceiving := rp.requester.stored.ContentsUpTo != 0
	return !isFinished(at) && !isReceiving && rp.history.CanServe(to, first, max(ask.GetHistory(), at.GetContent()))
}

// addPart adds the part at a request's cursor to a response, and returns the cursor of the next one.
func (rp *responder) addPart(out *wire.Enclosed, to demes.DeviceID, ask *wire.EnclosureAsk) *wire.HistoryCursor {
	room, at := rp.partBytes(), ask.GetCursor()
	if at.GetEntry() != 0 {
		out.Origin = rp.history.OriginFor(to, at.GetEntry())
		for entry := range rp.entries(max(at.GetEntry(), out.Origin.GetState().GetIndex()+1), ask.GetHistory()) {
			if room <= 0 {
				return &wire.HistoryCursor{Entry: entry.Index, Content: at.GetContent()}
			}
			one := session.PutEntry(entry, false)
			out.History, room = append(out.History, one), room-proto.Size(one)
		}
	}
	oldest := max(rp.facts.State().MayReadFrom(to), rp.facts.Log().First(), 1)
	for last := at.GetContent(); last >= oldest; {
		first := last - min(last-oldest, contentWindow)
		for _, entry := range slices.Backward(slices.Collect(rp.entries(first, last))) {
			if entry.Event == nil || !entry.Event.Kind.HasContent() {
				continue
			}
			if room <= 0 {
				return &wire.HistoryCursor{Content: entry.Index}
			}
			for _, one := range rp.contents.Fetcher().Supply(to, []*wire.EventRef{wire.PutRef(entry.Event.ID)}, MaxEnclosed) {
				out.Contents, room = append(out.Contents, one), room-proto.Size(one)
			}
		}
		last = first - 1
	}
	return &wire.HistoryCursor{}
}
