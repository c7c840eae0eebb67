package node_test

import (
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

func TestIDsFollowFromNames(t *testing.T) {
	w := nodetest.ForTest(t)
	ada, again, bo := w.Add("Ada"), nodetest.ForTest(t).Add("Ada"), w.Add("Bo")
	if ada.DeviceID != again.DeviceID || ada.AccountID != again.AccountID {
		t.Error("Ada has other ids in another world")
	}
	if ada.DeviceID == bo.DeviceID || ada.AccountID == bo.AccountID {
		t.Error("Ada and Bo share an id")
	}
	if laptop := w.AddDevice(ada, "Ada's laptop"); laptop.AccountID != ada.AccountID || laptop.DeviceID == ada.DeviceID {
		t.Error("Ada's laptop is not another device of her account")
	}
}

func TestPeopleCatchUpAfterEveryKindOfAbsence(t *testing.T) {
	for name, absence := range map[string]struct{ begin, end func(*nodetest.Person) }{
		"stopped": {(*nodetest.Person).Stop, (*nodetest.Person).Start},
		"killed":  {(*nodetest.Person).Kill, (*nodetest.Person).Start},
		"cut":     {(*nodetest.Person).Cut, (*nodetest.Person).Heal},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := nodetest.ForTest(t)
				ada, bo, cy := w.Add("Ada"), w.Add("Bo"), w.Add("Cy")
				chat := w.Group("Ducks", ada, bo, cy)
				absence.begin(cy)
				said := ada.Say(chat, "Where is Cy?")
				w.Settle(chat, said, ada, bo)
				time.Sleep(time.Second)
				if _, err := cy.FindMessage(t.Context(), chat, said); err == nil {
					t.Error("Cy got a message while away")
				}
				absence.end(cy)
				w.Settle(chat, said, cy)
			})
		})
	}
}

func TestFilesReachOthersOnTheRealClock(t *testing.T) {
	w := nodetest.ForTest(t)
	ada, bo := w.Add("Ada"), w.Add("Bo")
	chat := w.Group("Ducks", ada, bo)
	w.Settle(chat, ada.Share(chat, demes.NewFile{Name: "pond.txt", Type: "text/plain"}, []byte("quack")), bo)
	files, err := bo.Files(t.Context(), chat)
	if err != nil || len(files) != 1 {
		t.Fatalf("Bo lists %v, %v", files, err)
	}
	id, err := demes.ParseHash(files[0].ID)
	if err != nil {
		t.Fatal(err)
	}
	_, file, err := bo.OpenFile(t.Context(), chat, id)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if got, err := io.ReadAll(file); string(got) != "quack" {
		t.Errorf("Bo reads %q, %v", got, err)
	}
}
