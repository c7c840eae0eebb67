package merge

import "math/bits"

// An entry is indexed under each trait that it has. A message looks for one trait at each level of evidence, the
// strongest first. No level leads from one file to a different one.

// trait is a property by which an entry is found.
type trait struct {
	class class
	hash  uint64
}

type class uint8

const (
	noClass class = iota
	sameText
	sameFile
	sameFileAndCaption
	captioned        // a file, present or missing, with this caption
	captionedMissing // a missing file with this caption
	bareMissing      // a missing file without a caption
	bareMissingAt    // the same, at this ordinal
	anyFile          // present or missing
)

// appendTraits appends the traits of an entry.
func appendTraits(traits []trait, f Fingerprint) []trait {
	if f.kind == onlyText {
		return append(traits, trait{sameText, f.text})
	}
	traits = append(traits, trait{class: anyFile})
	if f.label == caption {
		traits = append(traits, trait{captioned, f.text})
	}
	switch {
	case f.kind == withFile:
		return append(traits, trait{sameFile, uint64(f.File)}, trait{sameFileAndCaption, f.fileAndCaption()})
	case f.label == caption:
		return append(traits, trait{captionedMissing, f.text})
	}
	return append(traits, trait{class: bareMissing}, trait{bareMissingAt, uint64(f.ordinal)})
}

// A level of evidence returns the trait of the entries that can be a copy of a message, or the zero trait.
type level func(Fingerprint) trait

func byContent(f Fingerprint) trait {
	switch f.kind {
	case onlyText:
		return trait{sameText, f.text}
	case withFile:
		return trait{sameFileAndCaption, f.fileAndCaption()}
	}
	return trait{}
}

func byFile(f Fingerprint) trait {
	if f.kind == withFile {
		return trait{sameFile, uint64(f.File)}
	}
	return trait{}
}

func byCaption(f Fingerprint) trait {
	switch {
	case f.label != caption:
		return trait{}
	case f.kind == withFile:
		return trait{captionedMissing, f.text}
	}
	return trait{captioned, f.text}
}

func byOrdinal(f Fingerprint) trait {
	if f.kind == onlyText {
		return trait{}
	}
	return trait{bareMissingAt, uint64(f.ordinal)}
}

// byGap pairs a missing file of which nothing is known with any other.
func byGap(f Fingerprint) trait {
	switch {
	case f.kind == onlyText:
		return trait{}
	case f.kind == missingFile && f.label != caption:
		return trait{class: anyFile}
	}
	return trait{class: bareMissing}
}

func (f Fingerprint) fileAndCaption() uint64 { return uint64(f.File) ^ bits.RotateLeft64(f.text, 1) }
