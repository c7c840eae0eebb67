package session

// BoardRelease is the first release that supports a chat's board: shared metadata such as pins and the picture
// (spec/contents.md#the-board).
const BoardRelease = 3

// HasMemberWithoutBoard reports whether any member is known to run a release too old to support shared chat
// metadata, such as pins and the picture.
func (ps *Peers) HasMemberWithoutBoard() bool { return ps.HasMemberBefore(BoardRelease) }

// HasMemberBefore reports whether any member is known to run a release before the given one.
func (ps *Peers) HasMemberBefore(release uint32) bool {
	for d := range ps.facts.state.Members {
		if v, known := ps.VersionOf(d); known && v.Release < release {
			return true
		}
	}
	return false
}
