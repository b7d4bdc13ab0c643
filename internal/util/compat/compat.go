// Package compat names the oldest version of gyrum in a fleet, and marks each published catalog
// with it. docs/adr/0223-a-fleet-has-one-oldest-version.md explains the design.
package compat

import (
	"strings"

	"golang.org/x/mod/semver"
)

// Current is the version that these sources become.
const Current = "0.12.0"

// Oldest is the oldest version that can be part of a fleet. Raise it, at most to the previous
// release, instead of adding code for older programs.
const Oldest = "0.11.0"

// Before reports whether version a is older than version b. Both have the form 1.2.3.
func Before(a, b string) bool { return Compare(a, b) < 0 }

// Compare orders two versions of the form 1.2.3. Any other text is older than all versions.
func Compare(a, b string) int { return semver.Compare(semantic(a), semantic(b)) }

// semantic returns a version as package semver writes it, or "" if it lacks the form 1.2.3.
func semantic(version string) string {
	v := "v" + version
	if semver.Canonical(v) != v || semver.Prerelease(v) != "" {
		return ""
	}
	return v
}

// OfProgram returns the version that a program belongs to, given what it reports, such as
// 1.2.0+32.gc97673a.
func OfProgram(reported string) string {
	version := strings.TrimPrefix(reported, "v")
	if end := strings.IndexAny(version, "+~-"); end >= 0 {
		version = version[:end]
	}
	return version
}

// IsOutdated reports whether a program is too old for a fleet, given the version that it reports.
func IsOutdated(reported string) bool { return Before(OfProgram(reported), Oldest) }

// markerPrefix begins a directory among the signed files of a host's release. Its path is absolute,
// so a host that knows no markers fails to create it, with an error that has these words.
const markerPrefix = "/this catalog needs gyrum "

// Marker returns the path by which the files of a release name the version that they need.
func Marker(version string) string { return markerPrefix + version + "/" }

// Marked returns the version that a path names, or "" if the path is not a marker.
func Marked(path string) string {
	rest, hasPrefix := strings.CutPrefix(path, markerPrefix)
	version, isDirectory := strings.CutSuffix(rest, "/")
	if hasPrefix && isDirectory && semantic(version) != "" {
		return version
	}
	return ""
}

// Needed returns the version that the files of a release need, given their digests by path. It
// returns "" for a release without a marker.
func Needed(files map[string]string) string {
	needed := ""
	for path := range files {
		if version := Marked(path); Before(needed, version) {
			needed = version
		}
	}
	return needed
}

// Refusal returns the sentence for a host that is too old for its catalog.
func Refusal(needed, has string) string {
	return "the catalog needs gyrum " + needed + ", and this host has " + has + "; upgrade gyrum there"
}
