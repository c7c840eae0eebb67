package profile

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// dying are values whose process is killed after some writes.
type dying struct {
	Draft
	writesLeft int
}

var errKilled = errors.New("killed")

func (d *dying) SetValue(name storekey.Profile, data []byte) error {
	if d.writesLeft == 0 {
		return errKilled
	}
	d.writesLeft--
	return d.Draft.SetValue(name, data)
}

// atEachWrite interrupts a change after each number of writes, and checks what is left.
func atEachWrite(t *testing.T, change func(*dying, int) error, check func(left Values) error) {
	t.Helper()
	for writes, err := 0, errKilled; err != nil; writes++ {
		values := &dying{Draft: Draft{}, writesLeft: -1}
		if err = change(values, writes); err != nil && !errors.Is(err, errKilled) {
			t.Fatal(err)
		}
		values.writesLeft = -1
		if problem := check(values); problem != nil {
			t.Errorf("killed after %d writes: %v", writes, problem)
		}
	}
}

func TestAnInterruptedRestoreLeavesTheWholeAccountOrNothing(t *testing.T) {
	seed, device := newSeed(), ed25519.NewKeyFromSeed(newSeed())
	cert := wire.SealCert(ed25519.NewKeyFromSeed(seed), demes.DeviceID(device.Public().(ed25519.PublicKey)), 1)
	for name, restore := range map[string]func(Values) error{
		"words": func(v Values) error { return Recover(v, seed, "Ann before") },
		"file":  (&Exported{content: accountExport{Name: "Ann before"}, seed: seed}).Import,
		"link": func(v Values) error {
			return Enrol(v, accountOf(seed), device, &wire.DeviceAdded{Cert: cert, Account: []byte(`{"version":1,"name":"Ann before"}`)})
		},
	} {
		t.Run(name, func(t *testing.T) {
			atEachWrite(t, func(values *dying, writes int) error {
				values.writesLeft = writes
				return restore(values)
			}, func(left Values) error {
				p, err := Open(left, "", demes.Now{})
				if err != nil {
					return err
				}
				v, err := p.View()
				isRestored, hasItsMarks := p.Account == accountOf(seed), v.WordsSaved || v.BackupSaved
				if isRestored != (p.Name() == "Ann before") || !isRestored && hasItsMarks {
					return fmt.Errorf("restored: %t, with the name %q and %+v", isRestored, p.Name(), v)
				}
				return err
			})
		})
	}
}

func TestAnInterruptedRenameIsAlsoTheNameForTheMembers(t *testing.T) {
	atEachWrite(t, func(values *dying, writes int) error {
		p, err := Open(values, "Ann", demes.Now{})
		if err != nil {
			return err
		}
		values.writesLeft = writes
		return p.ChooseName("Anna", 1)
	}, func(left Values) error {
		p, err := Open(left, "", demes.Now{})
		if err == nil && (p.Name() == "Anna") != (p.ChosenName().GetName() == "Anna") {
			return fmt.Errorf("the user sees %q, and the chats are told %q", p.Name(), p.ChosenName().GetName())
		}
		return err
	})
}
