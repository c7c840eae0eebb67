package merge

// WhatsApp writes local times without a zone. Two exports can thus differ by hours, and with summer time by different
// hours in the course of a year. An anchor is a pair of consecutive messages that occurs once in each, or such a
// file. It shows the difference at that time.

const (
	zoneStep   = 15 // minutes
	summerTime = 60
	day        = 24 * 60
)

// pair describes two consecutive messages alike in every time zone.
type pair struct {
	first, second uint64
	phase, gap    int8
}

const ambiguous = -1

// pairsOf returns the index of the second message of each pair that has a text, or ambiguous.
func pairsOf(count int, at func(int) Fingerprint) map[pair]int32 {
	pairs := make(map[pair]int32, count)
	for i := 1; i < count; i++ {
		key := pairOf(at(i-1), at(i))
		if _, exists := pairs[key]; exists {
			pairs[key] = ambiguous
		} else if key.first != 0 || key.second != 0 {
			pairs[key] = int32(i)
		}
	}
	return pairs
}

func pairOf(a, b Fingerprint) pair {
	return pair{a.content(), b.content(), int8(b.minute() % zoneStep), int8((b.minute() - a.minute()) % summerTime)}
}

// filesOf returns the index of the message with each file, or ambiguous.
func filesOf(count int, at func(int) Fingerprint) map[FileSum]int32 {
	files := map[FileSum]int32{}
	for i := range count {
		file := at(i).File
		if _, exists := files[file]; exists {
			files[file] = ambiguous
		} else if file != 0 {
			files[file] = int32(i)
		}
	}
	return files
}

// shiftsOf returns, for each message of an export, the minutes to add to its time according to the anchor before it and
// the one after it. Without anchors they are 0.
func (l *List) shiftsOf(export []Fingerprint) (before, after []int16) {
	before, after = make([]int16, len(export)), make([]int16, len(export))
	listed := func(position int) Fingerprint { return l.Entries[l.Order[position]].Fingerprint }
	ours := pairsOf(len(l.Order), listed)
	theirs := pairsOf(len(export), func(i int) Fingerprint { return export[i] })
	ourFiles := filesOf(len(l.Order), listed)
	theirFiles := filesOf(len(export), func(i int) Fingerprint { return export[i] })
	done := 0
	anchor := func(i int, shift int64) {
		for ; done <= i; done++ {
			before[done], after[done] = int16(shift), int16(shift)
			if done > 0 && done < i {
				before[done] = before[done-1]
			}
		}
	}
	anchorFile := func(i int) {
		position, isListed := ourFiles[export[i].File]
		if !isListed || position == ambiguous || theirFiles[export[i].File] == ambiguous {
			return
		}
		shift := listed(int(position)).minute() - export[i].minute()
		if shift%zoneStep == 0 && max(shift, -shift) < day {
			anchor(i, shift)
		}
	}
	anchorPair := func(i int) {
		key := pairOf(export[i-1], export[i])
		position := int(ours[key])
		if position <= 0 || theirs[key] == ambiguous {
			return
		}
		first := listed(position-1).minute() - export[i-1].minute()
		second := listed(position).minute() - export[i].minute()
		isZone := max(first, -first, second, -second) < day && max(first-second, second-first) <= summerTime
		if isZone {
			anchor(i-1, first)
			anchor(i, second)
		}
	}
	for i := range export {
		if i > 0 {
			anchorPair(i)
		}
		anchorFile(i)
	}
	if done > 0 {
		anchor(len(export)-1, int64(before[done-1]))
	}
	return before, after
}
