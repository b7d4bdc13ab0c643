package main

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The manual is the only source of the terms that gyrum explain knows.
func TestReferenceTermsAreThoseOfTheManual(t *testing.T) {
	const file = "../../app/author/explain/terms.txt"
	want := termsOfTheManual(t)
	if *update {
		if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	have, err := os.ReadFile(file)
	if err != nil || string(have) != want {
		t.Errorf("%s is out of date; go test ./cmd/gyrum -run Reference -update writes it (%v)", file, err)
	}
}

// termsOfTheManual returns the rows of the glossary, and for each basic term the paragraph that has it in italics.
func termsOfTheManual(t *testing.T) string {
	read := func(name string) string {
		raw, err := os.ReadFile("../../docs/" + name)
		if err != nil {
			t.Fatal(err)
		}
		return regexp.MustCompile(`\[([^]]+)\]\([^)]+\)`).ReplaceAllString(string(raw), "$1")
	}
	var texts []string
	names := map[string][]string{}
	add := func(term, text string) {
		text = strings.Join(strings.Fields(strings.ReplaceAll(text, "*", "")), " ")
		text = strings.TrimRight(text, ".:") + "."
		if names[text] == nil {
			texts = append(texts, text)
		}
		names[text] = append(names[text], strings.ReplaceAll(term, " ", "-"))
	}
	paragraphs := regexp.MustCompile(`\n\n(\d\. )?|\n\d\. `).Split(read("how-it-works.md"), -1)
	glossary := read("reference/glossary.md")
	for _, list := range regexp.MustCompile(`(?m)^- (.*)$`).FindAllStringSubmatch(glossary, -1) {
		for term := range strings.SplitSeq(list[1], ", ") {
			i := slices.IndexFunc(paragraphs, regexp.MustCompile(`\*`+term+`s?\*`).MatchString)
			if i < 0 {
				t.Fatalf("how-it-works.md does not define *%s*", term)
			}
			add(term, paragraphs[i])
		}
	}
	for _, row := range regexp.MustCompile(`(?m)^\| ([a-z, ]+) \| (.*\.) \|$`).FindAllStringSubmatch(glossary, -1) {
		for term := range strings.SplitSeq(row[1], ", ") {
			add(term, row[2])
		}
	}
	var b strings.Builder
	for _, text := range texts {
		b.WriteString(strings.Join(names[text], " ") + "\t" + text + "\n")
	}
	return b.String()
}
