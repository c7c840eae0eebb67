package ledger

import (
	"bytes"
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// LeafPolicy returns the validation policy for the leaves of the chat's MLS group. A leaf's key must be signed by
// a device with a valid account certificate, and only the same device may replace the leaf
// (spec/members.md#identity). The chat id is passed by pointer because it is not known yet when the founder
// creates the first leaf. Signatures in the checker's cache are not verified again.
func LeafPolicy(checker wire.Checker, chat *demes.ChatID) mls.Policy {
	return mls.Policy{MaxLifetime: -1, Signatures: (*mls.SignatureCache)(checker.Cache), Credential: func(a mls.Admission) error {
		bearer, err := bearerOf(checker, chat, a.Leaf, a.GroupID)
		if err != nil {
			return err
		}
		if a.Previous != nil {
			if before := wire.CredentialDevice(a.Previous.Credential.Identity); before != bearer.Device {
				return fmt.Errorf("leaf of %s replaces one of %s: %w", bearer.Device.Short(), before.Short(), wire.ErrInvalid)
			}
		} else if a.Reason == mls.ReasonCommit || a.Reason == mls.ReasonUpdate || a.Reason == mls.ReasonExternal {
			return fmt.Errorf("leaf of %s replaces none: %w", bearer.Device.Short(), wire.ErrInvalid)
		}
		return nil
	}}
}

// bearerOf verifies the credential of an MLS leaf, and returns the device and account that it names.
func bearerOf(checker wire.Checker, chat *demes.ChatID, leaf *mls.LeafNode, groupID []byte) (wire.Bearer, error) {
	if leaf.Credential.Type != mls.CredentialBasic {
		return wire.Bearer{}, fmt.Errorf("credential of type %d: %w", leaf.Credential.Type, wire.ErrInvalid)
	}
	scopes := [][]byte{chat[:], groupID}
	if leaf.Source == mls.SourceKeyPackage {
		scopes = append(scopes, []byte(wire.PrekeyScope))
	}
	return checker.OpenCredential(leaf.Credential.Identity, leaf.SignatureKey, scopes...)
}

// LeafDevice returns the device that an MLS leaf belongs to, or the zero id if leaf is nil. It does not verify the
// credential, which was verified when the leaf entered the tree.
func LeafDevice(leaf *mls.LeafNode) demes.DeviceID {
	if leaf == nil {
		return demes.DeviceID{}
	}
	return wire.CredentialDevice(leaf.Credential.Identity)
}

// openGroup parses and validates the MLS group in found, the payload of a chat's genesis event. The founder must
// be the group's only member, and the group id must equal the payload's nonce.
func (s *State) openGroup(found *wire.Found) (*mls.Observer, error) {
	group, err := mls.Observe(found.GetMls(), nil, LeafPolicy(s.Checker, &s.Chat))
	if err != nil {
		return nil, err
	}
	suite := group.Suite()
	knownSuite := suite == mls.XWing || suite == mls.X25519
	validSuite := knownSuite && uint32(suite) == found.GetSuite()
	validID := len(found.GetNonce()) == 16 && bytes.Equal(group.ID(), found.GetNonce())
	isInitial := group.Epoch() == 0 && len(group.Context().Extensions) == 0
	if !validSuite || !validID || !isInitial {
		return nil, fmt.Errorf("the chat's group: %w", wire.ErrInvalid)
	}
	leaves := 0
	group.Members(func(_ mls.LeafIndex, leaf *mls.LeafNode) bool {
		leaves++
		account, device := wire.CredentialBearer(leaf.Credential.Identity)
		if cert := found.GetCert(); device != wire.Device(cert.GetDevice()) || account != demes.AccountID(wire.HashOf(cert.GetAccount())) {
			err = fmt.Errorf("the chat's group belongs to another device: %w", wire.ErrInvalid)
		}
		return err == nil
	})
	if leaves != 1 && err == nil {
		err = fmt.Errorf("the chat's group has %d members: %w", leaves, wire.ErrInvalid)
	}
	return group, err
}

// LeavesAreMembers reports whether the leaves of an MLS group are exactly the chat's member devices (promise B5).
func (s *State) LeavesAreMembers(group *mls.Observer) bool {
	leaves, same := 0, true
	group.Members(func(_ mls.LeafIndex, leaf *mls.LeafNode) bool {
		leaves++
		account, device := wire.CredentialBearer(leaf.Credential.Identity)
		m := s.Members[device]
		same = m != nil && m.Account == account
		return same
	})
	return same && leaves == len(s.Members)
}
