package main

import "fmt"

// overlappingImports has three shared exports of one chat, which the fifth release shows one after the other. The later
// ones have a file that the first one omits.
func overlappingImports(s *stage) {
	ann, bo := s.add("Ann"), s.add("Bo")
	trip := begin("Trip", ann, bo)
	const file = "rows.txt (file attached)"
	for _, texts := range [][]string{{"a", "<Media omitted>", "b"}, {"a", file, "b", "c"}, {"a", file, "b", "c", "d"}} {
		var export string
		for minute, text := range texts {
			export += fmt.Sprintf("20/03/2024, 10:%02d - Ann: %s\n", minute, text)
		}
		ann.importChat(trip, true, export)
	}
	until("Bo has the imports", func() bool { return len(field[[]fields](bo.call("GET", trip.at("/past"), nil), "messages")) == 6 })
	awaitAgreement(trip, ann, bo)
	ann.stop()
	bo.stop()
	s.addToSample(ann, bo)
}
