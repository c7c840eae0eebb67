package runner

import (
	"bytes"
	"math"
	"slices"
	"testing"

	"github.com/demes-chat/demes/internal/wire"
)

// TestABeatOfAllChatsFits fills a beat with as many chats as a profile may have, each
// with the largest numbers that there are.
func TestABeatOfAllChatsFits(t *testing.T) {
	id := bytes.Repeat([]byte{0xff}, 32)
	largest := &wire.Hosting{
		Chat: id, Line: math.MaxUint64, Term: math.MaxUint64, Host: id, Head: &wire.Head{Line: math.MaxUint64, Index: math.MaxUint64, Hash: id},
	}
	beat := &wire.Beat{
		Seq: math.MaxUint64, IntervalMs: math.MaxUint32, Echo: math.MaxUint64, EchoDelayUs: math.MaxUint64, HostingVersion: math.MaxUint64,
		Hosting: slices.Repeat([]*wire.Hosting{largest}, MaxChats),
	}
	if got := len(wire.Marshal(beat)); got > wire.MaxBeat {
		t.Errorf("a beat of %d chats has %d bytes, at most %d may be", MaxChats, got, wire.MaxBeat)
	}
}
