package mls

import "fmt"

// Restart makes an external commit from the public state alone, for a group whose secrets nobody has
// any more. It encrypts to an external_pub that it makes up and throws away.
//
// This goes beyond RFC 9420. Observers accept the commit, because they cannot check its confirmation
// tag. No member can process it, not even one who has the old secrets: each joins again with
// JoinExternal, from a GroupInfo of the returned group. As there, the commit must win its epoch.
func (o *Observer) Restart(join ExternalJoin, policy Policy) (g *Group, commit []byte, err error) {
	s, err := join.Profile.check()
	if err != nil {
		return nil, nil, fmt.Errorf("restart: %w", err)
	}
	nobodys, err := s.newKey()
	if err != nil {
		return nil, nil, fmt.Errorf("restart: %w", err)
	}
	b, err := startExternal(s, o.epoch, nobodys.PublicKey().Bytes(), &join, policy)
	if err == nil {
		g, commit, err = b.finishExternal(&join)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("restart: %w", err)
	}
	return g, commit, nil
}
