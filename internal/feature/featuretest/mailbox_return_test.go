package featuretest

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/storekey"
)

const backupPassphrase = "a passphrase for the backup"

// backUp has somebody write a backup during a visit.
func (w *mailWorld) backUp(p *nodetest.Person) *bytes.Buffer {
	var file bytes.Buffer
	w.visit(p, func() { w.must(p.WriteBackup(ctx, &file, backupPassphrase)) })
	return &file
}

// restored returns a new device with the account and the chats of a backup. It is offline, and has not answered the
// question about mailboxes.
func (w *mailWorld) restored(name string, file *bytes.Buffer) *nodetest.Person {
	p := w.undecided(name)
	_, err := p.RestoreFile(ctx, file, backupPassphrase)
	w.must(err)
	w.must(p.Store.Commit([]*journal.Batch{{Chat: w.chat}})) // this store does not sync chats along with values
	p.Stop()
	return p
}

// explains checks the advice that a restored chat shows.
func (w *mailWorld) explains(p *nodetest.Person, want string) func() {
	return func() {
		w.t.Helper()
		time.Sleep(4 * time.Second)
		if why := p.View(w.chat).Problem; why == nil || !strings.Contains(why.Detail+why.Title, want) {
			w.t.Fatalf("the chat of %s says %+v, want %q", p.Name, why, want)
		}
	}
}

func TestABackupThatIsMonthsOldReturnsByMail(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.founder("Ann"), w.offline("Bo")
		w.joinByMail(ann, bo)
		w.visit(bo, w.says(bo, "Before"))
		w.visit(ann)
		file := w.backUp(bo)
		time.Sleep(100 * day)
		w.visit(ann, w.says(ann, "After"))

		phone := w.restored("Bo's new phone", file)
		dials := w.relays[0].Stats().Dials
		w.visit(phone, func() { time.Sleep(time.Minute) }, w.explains(phone, "allow mailboxes"), func() {
			if w.relays[0].Stats().Dials != dials {
				t.Error("a relay was contacted before the user agreed")
			}
			w.agree(phone, true)
		}, w.explains(phone, "when Ann next opens DeMes"))
		w.visit(ann)
		w.visit(phone, w.sees(phone, "Before", "After"), w.says(phone, "Back"))
		w.visit(ann, w.sees(ann, "Before", "After", "Back"))
		if names, _ := phone.Store.ValueNames(); slices.Contains(names, storekey.StoredProfile("return-keys/"+w.chat.String())) {
			t.Error("the secrets of the key package are still stored")
		}
	})
}

func TestTheBackupOfARemovedPersonIsRefusedByMail(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.founder("Ann"), w.offline("Bo")
		w.joinByMail(ann, bo)
		file := w.backUp(bo)
		w.visit(ann, func() { w.must(ann.RemoveMember(ctx, w.chat, bo.DeviceID)) })
		phone := w.restored("Bo's new phone", file)
		w.visit(phone, func() { w.agree(phone, true) })
		w.visit(ann, func() {
			if members := ann.View(w.chat).Members; len(members) != 1 {
				t.Errorf("the chat has %v", members)
			}
		})
		w.visit(phone, w.explains(phone, "You are no longer in this chat"))
	})
}

func TestARestoredChatDoesNotWaitForTheLostDevice(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		_, bo, _ := w.settledFamily()
		phone := w.restored("Bo's new phone", w.backUp(bo))
		w.visit(phone, func() { w.agree(phone, true) }, w.explains(phone, "most of these members"), func() {
			if detail := phone.View(w.chat).Problem.Detail; strings.Contains(detail, "Bo") {
				t.Errorf("Bo is told %q", detail)
			}
		})
	})
}

func TestARestoredFounderDoesNotWaitForTheDeviceThatSheHasRevoked(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.founder("Ann"), w.offline("Bo")
		w.joinByMail(ann, bo)
		w.visit(ann)
		phone := w.restored("Ann's new phone", w.backUp(ann))
		w.visit(phone, func() { w.agree(phone, true) }, w.explains(phone, "If it is lost, remove it"),
			func() { w.must(phone.RevokeDevice(ctx, ann.DeviceID)) }, w.explains(phone, "when a member next opens DeMes"))
		w.visit(bo, pause(time.Minute))
		w.visit(phone, func() {
			if why := phone.View(w.chat).Problem; why != nil {
				t.Errorf("after Bo's visit, the chat says %+v", why)
			}
		})
	})
}

func TestThePlaceOfARevokedDeviceComesByMailExceptFromABlockedPerson(t *testing.T) {
	longtest.OrRace(t)
	for blocks, wantChats := range map[bool]int{false: 2, true: 1} {
		t.Run(fmt.Sprint("blocked ", blocks), func(t *testing.T) {
			inMailWorld(t, func(w *mailWorld) {
				people := w.apart("Ann", "Bo")
				ann, lost := people[0], people[1]
				file := w.backUp(lost)
				w.visit(ann, func() {
					w.chat = ann.Found("Geese")
					w.turnOn(ann)
				})
				w.joinByMail(ann, lost)
				bo := w.restored("Bo's new phone", file)
				w.visit(bo, func() {
					w.agree(bo, true)
					w.must(bo.RevokeDevice(ctx, lost.DeviceID))
					w.must(bo.SetBlocked(ctx, ann.AccountID, blocks))
				})
				w.visitInTurn(3, ann, bo)
				w.visit(bo, w.hasChats(bo, wantChats))
			})
		})
	}
}

func TestARestoredDeviceIsWelcomedByOneThatItsBackupLacks(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.founder("Ann"), w.offline("Bo")
		w.joinByMail(ann, bo)
		w.visit(bo, w.says(bo, "Before"))
		newBo, newAnn := w.restored("Bo's new phone", w.backUp(bo)), w.restored("Ann's new phone", w.backUp(ann))
		w.visit(newBo, func() { w.agree(newBo, true) }, pause(5*time.Second))
		w.visit(ann)
		w.visit(newBo, w.says(newBo, "Back"))
		w.visit(newAnn, func() {
			w.agree(newAnn, true)
			w.must(newAnn.RevokeDevice(ctx, ann.DeviceID))
		}, pause(time.Minute))
		w.visit(newBo, pause(time.Minute))
		w.visit(newAnn, pause(time.Minute), w.sees(newAnn, "Before", "Back"))
		w.visitInTurn(2, newBo, newAnn)
		w.visit(newBo, func() {
			isRevoked := func(m demes.MemberView) bool { return m.Device == ann.DeviceID.String() }
			if slices.ContainsFunc(newBo.View(w.chat).Members, isRevoked) {
				t.Error("Bo still lists the device that Ann has revoked")
			}
		})
	})
}

func TestARestoredDeviceSaysWhenARelayHasItsRevocation(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.founder("Ann"), w.offline("Bo")
		w.joinByMail(ann, bo)
		w.visit(ann)
		phone := w.restored("Ann's new phone", w.backUp(ann))
		unmailed := func() int {
			devices, err := phone.Devices(ctx)
			w.must(err)
			return devices.Unmailed
		}
		phone.Start()
		w.agree(phone, true)
		time.Sleep(5 * time.Second)
		w.must(phone.RevokeDevice(ctx, ann.DeviceID))
		if got := unmailed(); got != 1 {
			t.Errorf("right after the revocation, %d chats are said to lack it, want 1", got)
		}
		w.Until("a relay has the revocation", func() bool { return unmailed() == 0 })
		phone.Kill()
		w.visit(bo, func() {
			isTrusted := func(m demes.MemberView) bool { return m.Device == ann.DeviceID.String() && !m.Revoked }
			if slices.ContainsFunc(bo.View(w.chat).Members, isTrusted) {
				t.Error("Bo has not heard of the revocation")
			}
		})
	})
}
