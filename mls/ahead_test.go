package mls

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

// TestOpenAheadChangesNothing gives a reader that opened all messages ahead, and one that did
// not, the same good and bad ones: both must say the same and keep the same keys.
func TestOpenAheadChangesNothing(t *testing.T) {
	longtest.Only(t)
	eachSuite(t, func(t *testing.T, s Suite) {
		w := crowd(t, s, 4)
		reader, writers := w.members[0], w.members[1:]
		var messages [][]byte
		for i := range 30 {
			from := writers[i%len(writers)].group
			if i%7 == 3 { // another member signs with the writer's message key
				thief := must[*Group](t)(Load(from.Records(), w.policy()))
				thief.epoch.signer = writers[(i+1)%len(writers)].key
				messages = append(messages, must[[]byte](t)(thief.Send([]byte("forged"), Envelope{})))
			}
			messages = append(messages, must[[]byte](t)(from.Send(fmt.Append(nil, "message ", i), Envelope{AuthenticatedData: []byte("aad")})))
		}
		damaged := slices.Clone(messages[5])
		damaged[len(damaged)-1]++
		proposal := must[[]byte](t)(writers[0].group.Propose(Proposal{Type: ProposalRemove, Removed: writers[1].group.Self()}, Envelope{Private: true}, w.now))
		messages = append(messages, damaged, messages[7], messages[8], proposal, nil, []byte("no message"),
			must[[]byte](t)(reader.group.Send([]byte("own"), Envelope{})))
		rand.New(rand.NewPCG(1, 2)).Shuffle(20, func(i, j int) { messages[i], messages[j] = messages[j], messages[i] })

		plain := must[*Group](t)(Load(reader.group.Records(), w.policy()))
		ahead := must[*Group](t)(Load(reader.group.Records(), w.policy()))
		ahead.OpenAhead(messages)
		if n := len(ahead.opened); n < 20 { // not those whose key a forged one had before them
			t.Fatalf("%d messages were opened ahead, want most of 30", n)
		}
		if stateOf(ahead) != stateOf(plain) {
			t.Fatal("OpenAhead used up a key")
		}
		for i, message := range messages {
			want, wantErr := plain.Receive(message, w.now)
			got, err := ahead.Receive(message, w.now)
			if fmt.Sprint(err) != fmt.Sprint(wantErr) || !reflect.DeepEqual(got, want) {
				t.Fatalf("message %d: got %+v, %v after OpenAhead, and %+v, %v without", i, got, err, want, wantErr)
			}
			if stateOf(ahead) != stateOf(plain) {
				t.Fatalf("message %d left other keys after OpenAhead", i)
			}
		}
		if n := len(ahead.opened); n != 0 {
			t.Errorf("%d contents are kept after Receive has given them", n)
		}
	})
}

// TestOpenAheadEndsWithItsEpoch merges a commit between OpenAhead and Receive.
func TestOpenAheadEndsWithItsEpoch(t *testing.T) {
	w := crowd(t, X25519, 3)
	reader, writer := w.members[0], w.members[1]
	messages := [][]byte{must[[]byte](t)(writer.group.Send([]byte("1"), Envelope{})), must[[]byte](t)(writer.group.Send([]byte("2"), Envelope{}))}
	commit := must[*Staged](t)(writer.group.Commit(Commit{}, w.now))
	reader.group.OpenAhead(messages)
	check(t, reader.group.Merge(must[*Received](t)(reader.group.Receive(commit.Message, w.now)).Commit))
	_, err := reader.group.Receive(messages[0], w.now)
	refused(t, err, ErrWrongEpoch)
	if reader.group.opened != nil {
		t.Error("contents of the last epoch are kept")
	}
}
