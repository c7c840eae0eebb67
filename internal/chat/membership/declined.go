package membership

import (
	"encoding/json"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// A decision names a request, and no person. So each device that holds the request records whose it was, to tell an
// admin when that person asks again.

// valueDeclined is the storage key of the accounts whose last request was declined, as JSON.
var valueDeclined = storekey.NewChat("declined guests", storekey.OfDevice, storekey.KeptOnRejoin)

// maxDeclined bounds that list.
const maxDeclined = 256

func (js *JoinServer) restoreDeclined(values journal.Values) {
	_ = json.Unmarshal(values[valueDeclined], &js.declined) // without it, an admin gets no hint
}

func (js *JoinServer) approvalSettled(e *demes.Event) {
	approval := &wire.Approval{}
	if wire.Unmarshal(e.Payload, approval) == nil {
		js.recordDecision(approval)
	}
}

// recordDecision persists whether the person of a request was declined, if this device holds the request.
func (js *JoinServer) recordDecision(approval *wire.Approval) {
	for _, d := range demes.SortedDevices(js.candidates) {
		if body := js.candidates[d].body; ledger.RequestID(body) == wire.HashOf(approval.GetRequest()) {
			js.setDeclined(accountOf(body), !approval.GetAdmit())
		}
	}
}

func (js *JoinServer) setDeclined(account demes.AccountID, isDeclined bool) {
	at := slices.Index(js.declined, account)
	switch {
	case isDeclined && at < 0:
		js.declined = append(js.declined, account)
		js.declined = js.declined[max(0, len(js.declined)-maxDeclined):]
	case !isDeclined && at >= 0:
		js.declined = slices.Delete(js.declined, at, at+1)
	default:
		return
	}
	value, _ := json.Marshal(js.declined) // never fails
	js.out.Put(valueDeclined, value)
}
