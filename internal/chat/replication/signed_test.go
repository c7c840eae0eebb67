package replication

import (
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// A record is written as its host and its council. At first, a hosts and a, b and c vote.
func TestOnlyAKnownVoterCanSignAnOrder(t *testing.T) {
	for records, want := range map[string]bool{
		"b:bcd d:bcd":       true,
		"d:bcd":             false,
		"d:bcd d:bcd":       false,
		"d:cde e:cde":       false,
		"a:abd e:cde c:cde": false,
		"d:bcd c:cde":       true,
		"d:bcd c:cde e:cde": true,
	} {
		l := leaders{host: demes.DeviceID{'a'}, voters: []demes.DeviceID{{'a'}, {'b'}, {'c'}}}
		var host demes.DeviceID
		for record := range strings.FieldsSeq(records) {
			host = demes.DeviceID{record[0]}
			body := &wire.HostRecord{}
			for _, name := range []byte(record[2:]) {
				voter := demes.DeviceID{name}
				body.Council = append(body.Council, voter[:])
			}
			l.applyRecord(&wire.Record{Device: host[:], Body: wire.Marshal(&wire.RecordBody{Kind: &wire.RecordBody_Host{Host: body}})})
		}
		if l.isLegitimateHost(host) != want {
			t.Errorf("after %s, the last host can sign: want %v", records, want)
		}
	}
}

func TestOnlyAKnownVoterCanVouchForAHost(t *testing.T) {
	voter, host, other := demes.DeviceID{'a'}, demes.DeviceID{'d'}, demes.DeviceID{'e'}
	l := leaders{host: voter, voters: []demes.DeviceID{voter}}
	body := &wire.HostRecord{Council: [][]byte{host[:], other[:]}}
	l.applyRecord(&wire.Record{Device: host[:], Body: wire.Marshal(&wire.RecordBody{Kind: &wire.RecordBody_Host{Host: body}})})
	for sender, want := range map[demes.DeviceID]bool{voter: true, host: false, other: false} {
		if l.isVouchedFor(host, sender) != want {
			t.Errorf("%c can vouch for the host: want %v", sender[0], want)
		}
	}
	if l.isVouchedFor(other, voter) {
		t.Error("a voter can vouch for a signer that is not the last host")
	}
}
