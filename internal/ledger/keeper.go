package ledger

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Keeper is a keyless storage peer: a device that stores and relays the members' events but cannot decrypt them.
// It is not a member: it has no leaf in the MLS tree, writes nothing and never votes (spec/members.md#keepers).
type Keeper struct {
	Device     demes.DeviceID
	Cert       *wire.DeviceCert
	Name       string
	Addresses  []string        // where it can be dialled
	SinceIndex uint64          // index of the event that added it
	By         demes.AccountID // the account whose invite it used, which may remove it
}

// applyKeeperChange adds or removes a keeper (storage-only peer), or replaces its addresses. It returns the reason
// if the change is rejected, or "". The group keys do not change, because a keeper has none.
func (s *State) applyKeeperChange(author *Member, payload []byte) (void string) {
	change := &wire.KeeperChange{}
	if wire.Unmarshal(payload, change) != nil {
		return VoidMalformed
	}
	switch kind := change.GetKind().(type) {
	case *wire.KeeperChange_Add:
		return s.addKeeper(kind.Add)
	case *wire.KeeperChange_Remove:
		return s.removeKeeper(author, wire.Device(kind.Remove))
	case *wire.KeeperChange_NewAddresses:
		return s.setKeeperAddresses(kind.NewAddresses)
	}
	return VoidKind
}

// addKeeper adds the device that sent a join request to the chat as a keeper (storage-only peer). It returns the
// reason if the request is rejected, or "". Any member may submit the request, because the invite in it is the
// authorization.
func (s *State) addKeeper(request *wire.JoinRequest) (void string) {
	body, device, err := s.Checker.OpenJoin(request)
	if err != nil || demes.ChatID(wire.HashOf(body.GetChat())) != s.Chat {
		return VoidMalformed
	}
	if reason := s.CheckKeeper(body, device); reason != "" {
		return reason
	}
	key, _ := wire.Bytes32(body.GetInviteKey())
	by := s.AccountOf(s.Invites[key].Author)
	s.useInvite(key)
	delete(s.Gone, device)
	s.Keepers[device] = &Keeper{
		Device: device, Cert: body.GetCert(), Name: body.GetName(), Addresses: body.GetAddresses(), SinceIndex: s.Head.Index, By: by,
	}
	return ""
}

// CheckKeeper returns the reason why the device cannot join as a keeper (storage-only peer), or "" if it can. Its
// join request must have a valid invite. A former member is refused, because joining would overwrite the tombstone
// that the chat keeps for it.
func (s *State) CheckKeeper(body *wire.JoinBody, device demes.DeviceID) (void string) {
	gone, was := s.Gone[device]
	formerMember := was && !gone.Keeper
	switch {
	case !body.GetKeeper():
		return VoidMalformed
	case s.Includes(device) || formerMember:
		return VoidRight
	case len(s.Keepers) >= MaxKeepers:
		return VoidFull
	}
	return s.checkInvite(body)
}

// removeKeeper removes a keeper (keyless storage peer), or returns the reason why author cannot remove it.
func (s *State) removeKeeper(author *Member, device demes.DeviceID) (void string) {
	keeper := s.Keepers[device]
	if keeper == nil {
		return VoidMalformed
	}
	if !MayRemoveKeeper(author, keeper) {
		return VoidRight
	}
	delete(s.Keepers, device)
	s.Gone[device] = Gone{Name: keeper.Name, Index: s.Head.Index, Keeper: true}
	s.evictOldestGone()
	return ""
}

// setKeeperAddresses updates the network addresses of a keeper (storage-only peer). It returns VoidMalformed if the update
// is invalid, or "". Any member may submit the update, because a keeper cannot write events. False addresses allow
// no impersonation, since connections are authenticated by the keeper's key.
func (s *State) setKeeperAddresses(addresses *wire.KeeperAddresses) (void string) {
	keeper := s.Keepers[wire.Device(addresses.GetDevice())]
	if keeper == nil || len(addresses.GetAddresses()) == 0 || !wire.ValidAddresses(addresses.GetAddresses()) {
		return VoidMalformed
	}
	keeper.Addresses = addresses.GetAddresses()
	return ""
}

// MayRemoveKeeper reports whether author may remove a keeper (storage-only peer) from the chat. The founder,
// admins and the account that invited the keeper may do so.
func MayRemoveKeeper(author *Member, keeper *Keeper) bool {
	return author.Role != demes.RoleMember || author.Account == keeper.By
}

func (k *Keeper) encode() *wire.KeeperState {
	return &wire.KeeperState{Device: k.Device[:], Cert: k.Cert, Name: k.Name, Addresses: k.Addresses, SinceIndex: k.SinceIndex, By: k.By[:]}
}

func (s *State) decodeKeeper(m *wire.KeeperState) (*Keeper, error) {
	device, _, err := s.Checker.OpenCert(m.GetCert())
	if err != nil {
		return nil, err
	}
	if device != wire.Device(m.GetDevice()) || !wire.ValidName(m.GetName()) || !wire.ValidAddresses(m.GetAddresses()) {
		return nil, wire.ErrMalformed
	}
	return &Keeper{
		Device: device, Cert: m.GetCert(), Name: m.GetName(), Addresses: m.GetAddresses(), SinceIndex: m.GetSinceIndex(),
		By: demes.AccountID(wire.HashOf(m.GetBy())),
	}, nil
}

// LinksBrowsers reports whether browsers can dial the keeper.
func (k *Keeper) LinksBrowsers() bool { return wire.PipeAddress(k.Addresses) != "" }

// LinksBrowsers reports whether the chat has a keeper that browsers can dial.
func (s *State) LinksBrowsers() bool {
	for _, k := range s.Keepers {
		if k.LinksBrowsers() {
			return true
		}
	}
	return false
}

// IsMailOnly reports whether a member can have no links: it is a browser, and the chat has no server.
func (s *State) IsMailOnly(d demes.DeviceID) bool {
	return s.Members[d].IsBrowser() && !s.LinksBrowsers()
}
