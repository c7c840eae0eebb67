package delta

import (
	"cmp"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// The values of the column ONLINE.
const (
	awake  = 1
	asleep = 2
)

// row holds one device's values in a status, indexed by wire.Cells_Column.
type row struct {
	device demes.DeviceID
	cells  [wire.Cells_LACKS_EXCEPT + 2*wire.MaxLacksExceptions]uint64
}

func (r row) isEmpty() bool { return r == row{device: r.device} }

func byDevice(a, b row) int { return a.device.Compare(b.device) }

// table is a list of non-empty rows, sorted by device. It is never modified in place.
type table []row

// tableOf converts a full status broadcast (presence and receipts) to a table with one row per device.
func tableOf(s *wire.Status) table {
	rows := map[demes.DeviceID]row{}
	set := func(raw []byte, column wire.Cells_Column, value uint64) {
		r := rows[wire.Device(raw)]
		r.device, r.cells[column] = wire.Device(raw), value
		rows[r.device] = r
	}
	for _, d := range s.GetOnline() {
		set(d, wire.Cells_ONLINE, awake)
	}
	for _, d := range s.GetAsleep() {
		set(d, wire.Cells_ONLINE, asleep)
	}
	for _, h := range s.GetHeld() {
		set(h.GetDevice(), wire.Cells_HELD, h.GetHeld())
		set(h.GetDevice(), wire.Cells_READ, h.GetRead())
		set(h.GetDevice(), wire.Cells_UNSEEN, h.GetUnseen())
		set(h.GetDevice(), wire.Cells_LACKS_FROM, h.GetLacks().GetFrom())
		set(h.GetDevice(), wire.Cells_LACKS_TO, h.GetLacks().GetTo())
		except := h.GetLacks().GetExcept()
		for i := range wire.Cells_Column(min(len(except), wire.MaxLacksExceptions)) {
			set(h.GetDevice(), wire.Cells_LACKS_EXCEPT+2*i, except[i].GetFrom())
			set(h.GetDevice(), wire.Cells_LACKS_EXCEPT+2*i+1, except[i].GetTo())
		}
	}
	return slices.DeleteFunc(slices.SortedFunc(maps.Values(rows), byDevice), row.isEmpty)
}

// status converts the table to a full status broadcast, which lists each device's presence and its delivery and
// read positions.
func (t table) status() *wire.Status {
	s := &wire.Status{}
	for i := range t {
		d, cells := t[i].device[:], t[i].cells
		if cells[wire.Cells_ONLINE] != 0 {
			s.Online = append(s.Online, d)
		}
		if cells[wire.Cells_ONLINE] == asleep {
			s.Asleep = append(s.Asleep, d)
		}
		held := &wire.Held{Device: d, Held: cells[wire.Cells_HELD], Read: cells[wire.Cells_READ], Unseen: cells[wire.Cells_UNSEEN]}
		if cells[wire.Cells_LACKS_TO] != 0 {
			held.Lacks = &wire.Positions{From: cells[wire.Cells_LACKS_FROM], To: cells[wire.Cells_LACKS_TO]}
			for ends := range slices.Chunk(cells[wire.Cells_LACKS_EXCEPT:], 2) {
				if ends[1] != 0 {
					held.Lacks.Except = append(held.Lacks.Except, &wire.Positions{From: ends[0], To: ends[1]})
				}
			}
		}
		s.Held = append(s.Held, held)
	}
	return s
}

// with returns a sorted copy of the table with an empty row added for each of the given devices that has none.
func (t table) with(devices [][]byte) table {
	out := slices.Clone(t)
	for _, d := range devices {
		if _, has := slices.BinarySearchFunc(t, row{device: wire.Device(d)}, byDevice); !has {
			out = append(out, row{device: wire.Device(d)})
		}
	}
	slices.SortFunc(out, byDevice)
	return slices.Compact(out)
}

// find returns the row of a device, which is empty if the table has none.
func (t table) find(d demes.DeviceID) row {
	if i, has := slices.BinarySearchFunc(t, row{device: d}, byDevice); has {
		return t[i]
	}
	return row{device: d}
}

// diff returns the run-length encoded delta that transforms the first table into the second.
func diff(from, to table) *wire.StatusDelta {
	out := &wire.StatusDelta{}
	for i := range to {
		if from.find(to[i].device).isEmpty() {
			out.Added = append(out.Added, to[i].device[:])
		}
	}
	type cell struct{ column, value uint64 }
	groups, ends := map[cell]*wire.Cells{}, map[cell]int{}
	for i, old := range from.with(out.Added) {
		for column, value := range to.find(old.device).cells {
			if value == old.cells[column] {
				continue
			}
			key := cell{uint64(column), value}
			if groups[key] == nil {
				groups[key] = &wire.Cells{Column: wire.Cells_Column(column), Value: value}
			}
			if g := groups[key]; len(g.Runs) > 0 && ends[key] == i {
				g.Runs[len(g.Runs)-1]++
			} else {
				g.Runs = append(g.Runs, uint32(i-ends[key]), 1)
			}
			ends[key] = i + 1
		}
	}
	out.Cells = slices.SortedFunc(maps.Values(groups), func(a, b *wire.Cells) int {
		return cmp.Or(cmp.Compare(a.GetColumn(), b.GetColumn()), cmp.Compare(a.GetValue(), b.GetValue()))
	})
	return out
}

// patch applies delta d to a copy of the given table and returns the copy. It skips columns added by newer
// releases. It returns false if d refers to missing rows or exceeds the size limits of a table.
func patch(from table, d *wire.StatusDelta) (table, bool) {
	if len(from)+len(d.GetAdded()) > 2*MaxRows {
		return nil, false
	}
	t := from.with(d.GetAdded())
	left := len(t) * len(row{}.cells)
	for _, c := range d.GetCells() {
		if column := int(c.GetColumn()); column < 0 || column >= len(row{}.cells) {
			continue
		}
		rest := t
		for runs := c.GetRuns(); len(runs) >= 2; runs = runs[2:] {
			if uint64(runs[0])+uint64(runs[1]) > uint64(len(rest)) || int(runs[1]) > left {
				return nil, false
			}
			for i := range rest[runs[0]:][:runs[1]] {
				rest[int(runs[0])+i].cells[c.GetColumn()] = c.GetValue()
			}
			rest, left = rest[runs[0]+runs[1]:], left-int(runs[1])
		}
	}
	t = slices.DeleteFunc(t, row.isEmpty)
	return t, len(t) <= MaxRows
}
