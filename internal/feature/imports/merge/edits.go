package merge

import "cmp"

// An edit keeps the author and the time of its message. So a message that no content has matched is an edit, or the
// original of one, if the other side has a leftover of the same author and time, and one of the two is marked as changed.

// dateEdits gives the edits that have no time that of the export's last message. Of two exports, the one that goes on
// for longer has the newer wording.
func dateEdits(export []Fingerprint) {
	var end int64 = 1
	for _, one := range export {
		end = max(end, one.At)
	}
	for i, one := range export {
		if one.isEdited && one.changedAt == 0 {
			export[i].changedAt = uint32(end)
		}
	}
}

// compareWording orders two copies of a message. The greater one is newer. If both are edits of one time, that is f.
func (f Fingerprint) compareWording(other Fingerprint) int {
	if f.text == other.text || f.changedAt == 0 && other.changedAt == 0 {
		return 0
	}
	return cmp.Or(cmp.Compare(f.changedAt, other.changedAt), 1)
}

// turn is what one person has written in one minute. A detail, such as the second, narrows it.
type turn struct {
	minute, detail int64
	name           uint64
}

// leftovers are the unmatched messages of a turn.
type leftovers struct {
	listed []int32 // entries
	own    []int   // indexes of the export
}

// leftoversBy groups the unmatched messages by turn. It skips doubtful lines, and those whose detail is 0.
func (m *matching) leftoversBy(detail func(Fingerprint) int64) map[turn]*leftovers {
	all, renames := map[turn]*leftovers{}, m.renames()
	for i, one := range m.export {
		if m.entries[i] != unmatched || one.IsDoubtful || detail(one) == 0 {
			continue
		}
		key := turn{m.minuteOf(i), detail(one), cmp.Or(renames[one.name], one.name)}
		if all[key] == nil {
			all[key] = new(leftovers)
		}
		all[key].own = append(all[key].own, i)
	}
	for _, entry := range m.list.Order {
		listed := m.list.Entries[entry].Fingerprint
		if left := all[turn{listed.minute(), detail(listed), listed.name}]; left != nil && !m.isTaken[entry] && !listed.IsDoubtful {
			left.listed = append(left.listed, entry)
		}
	}
	return all
}

func wholeMinute(Fingerprint) int64 { return 1 }

// matchEdits pairs edits with their originals: by id, then by second, then by minute. If one side of a turn has more
// leftovers, it is not known which belong together, and all stay.
func (m *matching) matchEdits() {
	secondsCount := !m.clocksDiffer()
	for _, detail := range []func(Fingerprint) int64{func(f Fingerprint) int64 { return int64(f.sourceID) }, Fingerprint.second, wholeMinute} {
		for _, left := range m.leftoversBy(detail) {
			if len(left.listed) != len(left.own) {
				continue
			}
			for n, i := range left.own {
				entry := left.listed[n]
				listed, one := m.list.Entries[entry].Fingerprint, m.export[i]
				haveSeconds := listed.second() != 0 && one.second() != 0
				isOtherSecond := secondsCount && haveSeconds && listed.second() != one.second()
				if !isOtherSecond && mayBeEdit(listed, one) {
					m.entries[i], m.isTaken[entry] = entry, true
					m.matched++
				}
			}
		}
	}
}

// mayBeEdit reports whether one of two messages can replace the other without losing a file.
func mayBeEdit(a, b Fingerprint) bool {
	newer := a.compareWording(b)
	areOtherFiles := a.kind == withFile && b.kind == withFile
	newerHasLess := newer*cmp.Compare(a.kind, b.kind) < 0
	isSameKind := a.IsText() == b.IsText()
	losesFile := areOtherFiles || newerHasLess
	return newer != 0 && isSameKind && !losesFile
}

// hasConflict reports whether both sides have an unmatched message of one person in one minute.
func (m *matching) hasConflict() bool {
	for _, left := range m.leftoversBy(wholeMinute) {
		if len(left.listed) > 0 {
			return true
		}
	}
	return false
}
