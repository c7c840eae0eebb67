package keys

import (
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// Rejoining needs somebody who has the keys. If nobody answers the host, it makes new ones from the
// public state, and the others rejoin with its help (docs/protocol.md#restarting-keys).

// RestartAfter is how long a host asks for keys before it restarts them, and how long it then waits
// for that commit before it asks again, in ms.
const RestartAfter = 10_000

// planRestart notes since when this device hosts without keys.
func (k *Keys) planRestart() {
	switch {
	case !k.Lacks() || !k.Raft.IsHost() || k.Config.Planted.Has(planted.Locked):
		k.restartAt = 0
	case k.restartAt == 0:
		k.restartAt, k.RejoinAt, k.rejoinWait = k.Now.Mono+RestartAfter, 0, 0
	}
}

// restart makes new keys for everybody if it is time, and reports whether it did.
func (k *Keys) restart() bool {
	if k.restartAt == 0 || k.restartAt > k.Now.Mono {
		return false
	}
	if k.tooSoon() {
		k.rejoinWait = 0 // the host ends that wait soon
		return false
	}
	join, err := k.externalJoin()
	if err != nil {
		return false
	}
	group, commit, err := k.State.Group.Restart(join, k.Policy())
	if err != nil {
		return false
	}
	k.saveRejoin(&ExternalCommit{Mls: commit, Group: group, Epoch: k.State.Epoch, restart: true, unwritten: true})
	k.RejoinAt, k.rejoinWait, k.restartAt = k.Now.Mono+RestartAfter, 0, k.Now.Mono+2*RestartAfter
	return true
}

// tooSoon reports whether this device's last external commit is too recent for another, with the local
// clock as an estimate of the next stamp.
func (k *Keys) tooSoon() bool {
	next := *k.State
	next.LogMs = ledger.NextLogMs(next.LogMs, k.Now.Wall)
	return next.TooSoon(next.Members[k.Self].Rejoined, ledger.RejoinGap)
}

// Restarts reports whether a commit that restarts the keys waits to be written into this device's log.
func (k *Keys) Restarts() bool {
	return k.Group == nil && k.Rejoin != nil && k.Rejoin.unwritten && k.Rejoin.Epoch == k.State.Epoch
}

// TakeRestart returns that commit, once.
func (k *Keys) TakeRestart() *wire.Commit {
	k.Rejoin.unwritten = false
	return &wire.Commit{Epoch: k.Rejoin.Epoch, Mls: k.Rejoin.Mls}
}
