package modeltest

import (
	"bytes"
	"image"
	"image/png"
	"reflect"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/admission"
	"github.com/demes-chat/demes/internal/wire"
)

// hostless is a group whose voters are offline, and in which Ben, its founder, and a witness are online.
type hostless struct {
	*habitWorld
	ben, witness, absent *resident
	message              demes.EventID
}

// pendingRow makes one kind of change, and finds it on a device.
type pendingRow struct {
	kind  string // see kindsOfChange
	act   func() error
	shows func(*resident) bool
}

// kindsOfChange lists the kinds of events, with the fields of settings, amends and the board in place of their events.
func kindsOfChange() (kinds []string) {
	for kind := range demes.Kind(256) {
		if kind.String() != "unknown" && kind != demes.KindSettings && kind != demes.KindAmend {
			kinds = append(kinds, kind.String())
		}
	}
	for _, m := range []proto.Message{&wire.Settings{}, &wire.Amend{}, &wire.BoardChange{}} {
		fields := m.ProtoReflect().Descriptor().Fields()
		for i := range fields.Len() {
			kinds = append(kinds, string(fields.Get(i).Name()))
		}
	}
	return kinds
}

// withoutRow gives the reason why a kind has no row.
var withoutRow = map[string]string{
	"found":  "its author is the only voter",
	"start":  "the founder hosts the lobby",
	"target": "it is no change",
	"board":  "its fields have rows",
	"anew":   "the founder writes it in a new chat, as its only voter",

	"mentions":       "it is a part of an edit",
	"approval":       "it shows as the join that it allows",
	"steady_host":    "only a chat with one voter has it",
	"timer_s":        "only a private chat has it: see TestBothSetThePrivateChatsTimer in featuretest",
	"timer_asked_by": "it is no change",
}

func hasPendingLine(kind demes.ChangeKind) func(*resident) bool {
	return func(r *resident) bool {
		return slices.ContainsFunc(r.view().PendingChanges, func(c demes.ChangeView) bool { return c.Kind == kind })
	}
}

func hasMember(r *resident, is func(demes.MemberView) bool) bool {
	return slices.ContainsFunc(r.view().Members, is)
}

// settingRow changes one setting, which must add a line of the given kind.
func (h *hostless) settingRow(kind string, line demes.ChangeKind, change demes.SettingsChange) pendingRow {
	shows := func(r *resident) bool {
		next := r.view().PendingSettings
		if next == nil {
			return false
		}
		for field, value := range reflect.ValueOf(change).Fields() {
			if !value.IsNil() && !reflect.ValueOf(*next).FieldByName(field.Name).Equal(value.Elem()) {
				return false
			}
		}
		return hasPendingLine(line)(r)
	}
	return pendingRow{kind, func() error { return h.ben.SetSettings(ctx, h.chat, change) }, shows}
}

func (h *hostless) settingRows() []pendingRow {
	return []pendingRow{
		h.settingRow("disappear_after_ms", demes.ChangeTimer, demes.SettingsChange{DisappearAfterS: new(int64(86_400))}),
		h.settingRow("admins_invite", demes.ChangeAdminsInvite, demes.SettingsChange{AdminsInvite: new(true)}),
		h.settingRow("copies", demes.ChangeCopies, demes.SettingsChange{Copies: new(7)}),
		h.settingRow("admins_post", demes.ChangeAdminsPost, demes.SettingsChange{AdminsPost: new(true)}),
		h.settingRow("history", demes.ChangeHistory, demes.SettingsChange{History: new(true)}),
	}
}

func (h *hostless) messageRows() []pendingRow {
	ben, id := h.ben, h.chat
	sent := func(v demes.MessageView, err error) error {
		h.must(err)
		h.message = h.eventID(v)
		return nil
	}
	vote := func() error {
		h.must(sent(ben.SendPoll(ctx, id, demes.NewPoll{Question: "Food?", Options: []string{"bread", "oats"}}, "")))
		return ben.Choose(ctx, id, h.message, demes.Choice{})
	}
	on := func(r *resident) demes.MessageView {
		v, _ := r.FindMessage(ctx, id, h.message)
		return v
	}
	return []pendingRow{
		{"message", func() error { return sent(ben.SendMessage(ctx, id, "one", nil, "")) }, func(r *resident) bool { return on(r).Text == "one" }},
		{"edit", func() error { return ben.EditMessage(ctx, id, h.message, "two") }, func(r *resident) bool { return on(r).Text == "two" }},
		{"react", func() error { return ben.React(ctx, id, h.message, "🦆", true) }, func(r *resident) bool { return len(on(r).Reactions) == 1 }},
		{"unreact", func() error { return ben.React(ctx, id, h.message, "🦆", false) }, func(r *resident) bool { return len(on(r).Reactions) == 0 }},
		{"pin", func() error { return ben.Pin(ctx, id, h.message, true) }, func(r *resident) bool { return len(r.view().Pins) == 1 }},
		{"delete", func() error { return ben.DeleteMessage(ctx, id, h.message) }, func(r *resident) bool { return on(r).Deleted }},
		{"action", vote, func(r *resident) bool { return on(r).Poll != nil && len(on(r).Poll.People) == 1 }},
	}
}

func (h *hostless) boardRows() []pendingRow {
	const app = "https://app.example.org/"
	ben, id := h.ben, h.chat
	var photo bytes.Buffer
	h.must(png.Encode(&photo, image.NewGray(image.Rect(0, 0, 64, 64))))
	hasPicture := func(m demes.MemberView) bool { return m.Picture != "" }
	return []pendingRow{
		{"title", func() error { return ben.Retitle(ctx, id, "Swans") }, hasPendingLine(demes.ChangeTitle)},
		{"description", func() error { return ben.SetDescription(ctx, id, "Birds") }, func(r *resident) bool { return r.view().Description == "Birds" }},
		{"picture", func() error { return ben.SetChatPicture(ctx, id, photo.Bytes()) }, func(r *resident) bool { return r.view().Picture != "" }},
		{"portrait", func() error { return ben.SetPicture(photo.Bytes()) }, func(r *resident) bool { return hasMember(r, hasPicture) }},
		{"web_app", func() error { return ben.SetChatWebApp(ctx, id, app) }, func(r *resident) bool { return r.view().WebApp == app }},
		{"mailbox", func() error { return ben.DeleteMailbox(ctx, id) }, func(r *resident) bool { return !r.view().Mailbox }},
	}
}

func (h *hostless) memberRows() []pendingRow {
	ben, id, invite := h.ben, h.chat, ""
	listsInvite := func(r *resident) bool {
		open, err := r.Invites(ctx, id)
		h.must(err)
		return slices.ContainsFunc(open, func(v demes.OpenInviteView) bool { return v.ID == invite })
	}
	showsRole := func(r *resident) bool {
		isPromoted := func(m demes.MemberView) bool { return m.Role == demes.RoleMember && m.PendingRole == demes.RoleAdmin }
		return hasMember(r, isPromoted) && hasPendingLine(demes.ChangeRole)(r)
	}
	showsLeave := func(r *resident) bool {
		return r.view().Phase == demes.PhaseLeft || hasPendingLine(demes.ChangeLeft)(r)
	}
	makeLasting := func() error {
		_, err := ben.InviteLasting(ctx, id, admission.LastingOptions{})
		return err
	}
	showsLasting := func(r *resident) bool {
		if r == ben {
			_, err := r.LastingLink(ctx, id)
			return err == nil
		}
		open, err := r.Invites(ctx, id)
		h.must(err)
		return slices.ContainsFunc(open, func(v demes.OpenInviteView) bool { return v.Lasting })
	}
	return []pendingRow{
		{"link_secret", makeLasting, showsLasting},
		{"invite", func() error { invite = ben.InviteID(h.makeLink(ben)); return nil }, listsInvite},
		{"revoke", func() error { return ben.CancelInvite(ctx, id, invite) }, func(r *resident) bool { return !listsInvite(r) }},
		{"role", func() error { return ben.SetRole(ctx, id, h.witness.owner.account, demes.RoleAdmin) }, showsRole},
		{"profile", func() error { return ben.Rename(ctx, "Benno") }, hasPendingLine(demes.ChangeName)},
		{"keeper", func() error { return ben.RemoveMember(ctx, id, h.server.id) }, hasPendingLine(demes.ChangeKeeperRemoved)},
		{"commit", func() error { return ben.RemoveMember(ctx, id, h.absent.id) }, func(r *resident) bool { return len(r.view().Removing) == 1 }},
		{"leave", func() error { return h.witness.LeaveChat(ctx, id) }, showsLeave},
	}
}

func newHostless(t *testing.T) *hostless {
	w := newHabitWorld(t, 0, mailSetup{hasServer: true, meets: true}, daily, daily, daily, daily, daily)
	ben, others := w.residents[0], w.residents[2:]
	w.come(ben)
	at := max(0, slices.IndexFunc(others, func(r *resident) bool {
		return hasMember(ben, func(m demes.MemberView) bool { return m.Device == r.id.String() && !m.Council })
	}))
	w.come(others[at])
	return &hostless{habitWorld: w, ben: ben, witness: others[at], absent: others[(at+1)%len(others)]}
}

func (h *hostless) expectShown(row pendingRow, want bool, when string) {
	for _, r := range []*resident{h.ben, h.witness} {
		if !h.waitUntil(5*time.Second, func() bool { return row.shows(r) == want }) {
			h.t.Errorf("%s, %s shows %s: got %t, want %t", when, r.name, row.kind, !want, want)
		}
	}
}

func TestEveryKindOfChangeShowsWithoutAHost(t *testing.T) {
	longtest.Only(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := newHostless(t)
		rows := slices.Concat(h.messageRows(), h.settingRows(), h.boardRows(), h.memberRows())
		for _, kind := range kindsOfChange() {
			if withoutRow[kind] == "" && !slices.ContainsFunc(rows, func(row pendingRow) bool { return row.kind == kind }) {
				t.Errorf("the table has no row for %s", kind)
			}
		}
		head := h.ben.view().Head
		for _, row := range rows {
			h.expectShown(row, false, "before the change")
			h.must(row.act())
			h.expectShown(row, true, "after the change")
			h.pass(time.Second)
			h.ben.stop()
			h.witness.stop()
			h.come(h.ben, h.witness)
			h.expectShown(row, true, "after a restart")
		}
		if h.ben.view().Head != head {
			h.fatalf("the chat has had a host")
		}
		h.expectLinesToSettle()
	})
}

// expectLinesToSettle has the voters return, and checks that each pending line becomes a settled one.
func (h *hostless) expectLinesToSettle() {
	before := h.ben.view()
	h.come(h.residents...)
	h.pass(time.Minute)
	settled, err := h.ben.Changes(ctx, h.chat)
	h.must(err)
	for _, pending := range before.PendingChanges {
		if !slices.ContainsFunc(settled, func(c demes.ChangeView) bool { return c.Sentence() == pending.Sentence() }) {
			h.t.Errorf("%q has not settled", pending.Sentence())
		}
	}
	after := h.ben.view()
	if len(after.PendingChanges) > 0 || after.PendingSettings != nil {
		h.t.Errorf("%+v and %+v are still pending", after.PendingChanges, after.PendingSettings)
	}
	if !reflect.DeepEqual(&after.Settings, before.PendingSettings) {
		h.t.Errorf("the settings are %+v, and were announced as %+v", after.Settings, before.PendingSettings)
	}
}
