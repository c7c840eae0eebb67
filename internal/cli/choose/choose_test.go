package choose_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/choose"
)

func TestADeviceIsFoundOnlyIfOneFits(t *testing.T) {
	all := []demes.DeviceView{{Device: "abc", Name: "tower", This: true}, {Device: "abd", Name: "vm"}, {Device: "xyz", Name: "vm"}, {Device: "qrs", Name: "xyz"}}
	for text, want := range map[string]string{"tower": "abc", "abd": "abd", "xy": "xyz", "xyz": "xyz", "ab": "", "vm": "", "": ""} {
		if got, err := choose.Device(all, text); got != want || (err == nil) != (want != "") {
			t.Errorf("%q names the device %q, %v; want %q", text, got, err, want)
		}
	}
}

func nameOrChoices(name string, err error) string {
	if problem, is := errors.AsType[*demes.Error](err); is {
		_, name, _ = strings.Cut(problem.Detail, ": ")
	}
	return name
}

func TestAPersonOrDeviceIsChosenByAWholeNameInAnyForm(t *testing.T) {
	var peers []demes.Peer
	var devices []demes.DeviceView
	for i, name := range []string{"René", "Renè", "Işık", "علی\u200cرضا", "Ann’s phone"} {
		peers = append(peers, demes.Peer{Device: fmt.Sprint("d", i), Name: name})
		devices = append(devices, demes.DeviceView{Device: fmt.Sprint("d", i), Name: name})
	}
	for word, want := range map[string]string{
		"Rene\u0301": "d0", "RENÈ": "d1", "isik": "d2", "علي رضا": "d3", "ann's phone": "d4", "rene": "René (d0), Renè (d1)",
	} {
		if peer, err := choose.Peer(peers, word, "member"); nameOrChoices(peer.Device, err) != want {
			t.Errorf("the member %q: got %q, want %q", word, nameOrChoices(peer.Device, err), want)
		}
		if got := nameOrChoices(choose.Device(devices, word)); got != want {
			t.Errorf("the device %q: got %q, want %q", word, got, want)
		}
	}
	if peer, err := choose.Peer(peers, "Ann", "member"); err == nil {
		t.Errorf("a part of a name chose %v", peer)
	}
}
