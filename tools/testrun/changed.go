package main

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// mostUsersOfCases separates a file with the cases of a few tests from a file with the helpers of many, which the core runs anyway.
const mostUsersOfCases = 5

// changedTests returns the tests of the package that some changed files of the repository concern.
func (p testPackage) changedTests(changed []string) ([]string, error) {
	var data []string
	for _, name := range changed {
		inTestdata, isData := strings.CutPrefix(name, path.Join(p.dir, "testdata")+"/")
		if isData {
			entry, _, _ := strings.Cut(inTestdata, "/")
			data = append(data, entry)
		}
	}
	var files []string
	for _, file := range p.files {
		text, err := os.ReadFile(filepath.Join(p.dir, file))
		if err != nil {
			return nil, err
		}
		namesChangedData := slices.ContainsFunc(data, func(entry string) bool { return strings.Contains(string(text), "testdata/"+entry) })
		if namesChangedData || slices.Contains(changed, path.Join(p.dir, file)) {
			files = append(files, file)
		}
	}
	return p.testsOfFiles(files)
}

// testsOfFiles returns the tests that some files of the package stand for: those in the file or, if it has none, the few that use it.
func (p testPackage) testsOfFiles(files []string) ([]string, error) {
	var all []string
	for _, file := range files {
		names, err := testPackage{dir: p.dir, files: []string{file}}.testNames()
		if err != nil {
			return nil, err
		}
		if len(names) > 0 {
			all = append(all, names...)
			continue
		}
		users, err := p.usersOf(file)
		if err != nil {
			return nil, err
		}
		if len(users) <= mostUsersOfCases {
			all = append(all, users...)
		}
	}
	return all, nil
}
