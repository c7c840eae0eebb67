package parse

import (
	"bytes"
	"cmp"
	"hash/crc32"
	"io"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/imports/merge"
	"github.com/demes-chat/demes/internal/files/geotag"
	"github.com/demes-chat/demes/internal/text/filename"
)

const (
	// What a bundle needs at most besides the contents: for a file's ZIP headers, and for a message's JSON.
	fileOverhead, messageOverhead = 200, 100
	// maxInMemory is the size up to which a compressed file is unpacked in memory.
	maxInMemory = 16 << 20
	// maxNamedFiles is how many files over the limit a summary names.
	maxNamedFiles = 1000
)

// Spool stores a large file temporarily, for random access.
type Spool func(content io.Reader) (_ io.ReaderAt, remove func(), _ error)

// chooseFiles chooses the files that fit into an import, the smallest first, and computes their sums.
func (e *Export) chooseFiles(how Reading) error {
	if len(e.used) == 0 {
		return nil
	}
	files := slices.SortedFunc(maps.Keys(e.used), func(a, b *member) int { return cmp.Or(cmp.Compare(a.size, b.size), cmp.Compare(a.name, b.name)) })
	room := cmp.Or(how.maxSize, MaxSize) - maxPartSize - e.textSize
	var over demes.OverLimit
	for i, f := range files {
		room -= f.size + fileOverhead
		f.isOverLimit = room < 0 || i >= MaxEntries
		if f.isOverLimit {
			over.Count++
			over.Size += f.size
			continue
		}
		f.sum = how.Sums[f.declaredSum()]
		if f.sum != 0 {
			continue
		}
		var err error
		f.sum, err = f.computeSum(how.Spool)
		if err != nil {
			return explain(err)
		}
	}
	for _, f := range slices.Backward(files[len(files)-min(over.Count, maxNamedFiles):]) {
		over.Files = append(over.Files, demes.ImportedFile{Name: f.shownName(), Size: f.size})
	}
	if over.Count > 0 {
		e.Summary.OverLimit = &over
	}
	return explain(e.count())
}

// Sums has the sums of the files in a ZIP archive, by what its directory declares of them. With those of an earlier
// Read, no file is unpacked before Write, which checks the declared sums.
type Sums map[merge.FileSum]merge.FileSum

// Sums returns the sums that Read has found.
func (e *Export) Sums() Sums {
	sums := Sums{}
	for f := range e.used {
		if declared := f.declaredSum(); declared != 0 {
			sums[declared] = f.sum
		}
	}
	return sums
}

// declaredSum returns the sum of a file with its metadata, or 0 if its archive has none.
func (m *member) declaredSum() merge.FileSum {
	if m.zipped == nil || m.zipped.CRC32 == 0 {
		return 0
	}
	return packSum(m.zipped.CRC32, uint64(m.size))
}

func (m *member) shownName() string {
	return filename.Line(withoutMarks(cmp.Or(m.title, m.name)), demes.MaxFileName)
}

// computeSum reads the file. If spool is nil, it unpacks a file of any size in memory.
func (m *member) computeSum(spool Spool) (merge.FileSum, error) {
	content, err := m.uncompressed()
	if err != nil {
		return 0, err
	}
	if content != nil {
		return sumOf(content, m.size)
	}
	unpacked, err := m.open()
	if err != nil {
		return 0, err
	}
	defer func() { _ = unpacked.Close() }()
	if m.size <= maxInMemory || spool == nil {
		data := make([]byte, m.size)
		if _, err := io.ReadFull(unpacked, data); err != nil {
			return 0, err
		}
		return sumOf(bytes.NewReader(data), m.size)
	}
	content, remove, err := spool(unpacked)
	if err != nil {
		return 0, err
	}
	defer remove()
	return sumOf(content, m.size)
}

// sumOf returns the sum of a file in the form in which it is shared, so that it is the same for importer and members.
func sumOf(content io.ReaderAt, size int64) (merge.FileSum, error) {
	plan, err := geotag.Examine(content, size, "", "")
	if err != nil {
		return 0, err
	}
	crc := crc32.NewIEEE()
	size, err = io.Copy(crc, plan.Reader())
	return packSum(crc.Sum32(), uint64(size)), err
}

// packSum makes a sum of a file's CRC-32 and size. A ZIP directory has both, so the files in a shared import of an
// earlier release are compared without fetching them. A sum is only ever compared within one minute of one chat.
func packSum(crc uint32, size uint64) merge.FileSum {
	return merge.FileSum((size+1)<<32 | uint64(crc))
}

// fileSum returns the sum of a message's file, or 0 if it has none. An earlier release has stored no sums, and may not
// have removed the metadata: then the file is read if isHere is true.
func (b *Bundle) fileSum(m stored, isHere bool) (merge.FileSum, error) {
	if !b.hasFile(m) {
		return 0, nil
	}
	if m.Sum != 0 {
		return m.Sum, nil
	}
	if !isHere {
		part := b.parts[fileName(m.Entry)]
		return packSum(part.CRC32, part.UncompressedSize64), nil
	}
	if b.sums[m.Entry] != 0 {
		return b.sums[m.Entry], nil
	}
	content, err := b.content(m)
	if err != nil {
		return 0, err
	}
	b.sumBudget -= content.Size()
	if b.sumBudget < 0 { // its files overlap
		return 0, errDamaged
	}
	b.sums[m.Entry], err = sumOf(content, content.Size())
	if err != nil {
		return 0, damaged(err)
	}
	return b.sums[m.Entry], nil
}
