package node_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

func TestAChatGoesOnWithoutThoseWhoAreGone(t *testing.T) {
	longtest.Only(t)
	w := newWorld(t)
	id, all := w.group("Alice", "Bob", "Carol")
	alice, bob, carol := all[0], all[1], all[2]
	ctx := context.Background()
	alice.say(id, "all are here")
	w.settled(id, 1, all...)
	if err := alice.ContinueChat(ctx, id, []demes.DeviceID{bob.device()}); !errors.Is(err, &demes.Error{Code: demes.CodeBadInput}) {
		t.Errorf("without somebody who is there: %v", err)
	}

	gone := []demes.DeviceID{bob.device(), carol.device()}
	bob.kill()
	carol.kill()
	w.until("Alice is alone", func() bool { return alice.chat(id).Mode == demes.ModeProvisional })
	alice.say(id, "alone")
	err := alice.ContinueChat(ctx, id, gone[:1])
	if !errors.Is(err, &demes.Error{Code: demes.CodeBadInput}) || !strings.Contains(err.Error(), "Carol") {
		t.Errorf("without Bob, while Carol is away too: %v", err)
	}
	if err := alice.ContinueChat(ctx, id, gone); err != nil {
		t.Fatal(err)
	}
	w.settled(id, 2, alice)

	bob.open()
	carol.open()
	w.settled(id, 2, all...)
	carol.say(id, "back again")
	w.settled(id, 3, all...)
}
