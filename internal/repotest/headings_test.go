package repotest

import (
	"path/filepath"
	"testing"
)

func TestNoTwoSectionsOfTheSpecificationShareAHeading(t *testing.T) {
	t.Chdir(root)
	pages, err := filepath.Glob("spec/*.md")
	if err != nil || len(pages) == 0 {
		t.Fatalf("the specification has the pages %v: %v", pages, err)
	}
	pageOf := map[string]string{}
	for _, page := range pages {
		for _, heading := range anchors(t, page) {
			if other, isTaken := pageOf[heading]; isTaken {
				t.Errorf("%s and %s both have a section %q: say in one heading what sets it apart", other, page, heading)
			}
			pageOf[heading] = page
		}
	}
}
