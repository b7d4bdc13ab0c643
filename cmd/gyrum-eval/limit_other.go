//go:build !linux

package main

func endWithParent() error { return nil }
