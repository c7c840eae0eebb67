package courier

import (
	"slices"
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox"
	"github.com/demes-chat/demes/internal/nostr"
	"github.com/demes-chat/demes/internal/wire"
)

// serverKeepers records whose proof admits a server at a private address (spec/server.md#at-home). The chats and joins
// fill it at each start.
type serverKeepers struct {
	mu     sync.Mutex
	claims map[claimSource]keeperClaim
}

type claimSource struct {
	chat   demes.ChatID
	isJoin bool
}

type keeperClaim struct {
	servers mailbox.Servers
	keepers []demes.DeviceID
}

// set replaces the claim of a source. A chat's new claim also replaces its join's.
func (k *serverKeepers) set(source claimSource, claim keeperClaim) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(claim.servers) == 0 {
		delete(k.claims, source)
		return
	}
	last := k.claims[source]
	if slices.Equal(last.servers, claim.servers) && slices.Equal(last.keepers, claim.keepers) {
		return
	}
	delete(k.claims, claimSource{chat: source.chat, isJoin: true})
	k.claims[source] = claim
}

// verifierFor returns nil unless a relay is a mailbox at a server whose keeper is known.
func (k *serverKeepers) verifierFor(relay string) nostr.ProofVerifier {
	k.mu.Lock()
	defer k.mu.Unlock()
	var keepers []demes.DeviceID
	for _, claim := range k.claims {
		if claim.servers.Has(relay) {
			keepers = append(keepers, claim.keepers...)
		}
	}
	if len(keepers) == 0 {
		return nil
	}
	return func(host, nonce string, proof []byte) bool {
		return slices.ContainsFunc(keepers, func(d demes.DeviceID) bool { return wire.VerifyServerProof(d, host, nonce, proof) })
	}
}

// TrustKeepers lets the keepers among an invite's contacts prove that they are the servers among its relays.
func (ms *Mailboxes) TrustKeepers(id demes.ChatID, relays []string, contacts []*wire.Contact) {
	claim := keeperClaim{servers: mailbox.ServersAt(relays...)}
	for _, one := range contacts {
		if one.GetKeeper() && len(one.GetDevice()) == len(demes.DeviceID{}) {
			claim.keepers = append(claim.keepers, demes.DeviceID(one.GetDevice()))
		}
	}
	ms.keepers.set(claimSource{chat: id, isJoin: true}, claim)
}
