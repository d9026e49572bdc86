#!/usr/bin/env perl
# A node for the broadcast challenges. Every 200 ms, it sends each peer its unacknowledged values.
# With `--flood`, the node sends each value once, without retries.
use strict;
use warnings;
use IO::Select;
use JSON::PP;
use Time::HiRes 'time';

$| = 1;
my $flood = grep { $_ eq '--flood' } @ARGV;
my ($me, %seen, %unacknowledged);

sub send_to {
    my ($dest, %body) = @_;
    print encode_json({ src => $me, dest => $dest, body => \%body }), "\n";
}

# The keys of a hash are text, and these values are numbers.
sub gossip {
    my ($peer, @values) = @_;
    send_to($peer, type => 'gossip', values => [map { $_ + 0 } @values]) if @values;
}

sub learn {
    my @fresh = grep { !$seen{$_}++ } @_;
    for my $peer (keys %unacknowledged) {
        $unacknowledged{$peer}{$_} = 1 for @fresh;
        gossip($peer, @fresh) if $flood;
    }
}

my %handlers = (
    init => sub {
        my ($body) = @_;
        $me = $body->{node_id};
        %unacknowledged = map { $_ => {} } grep { $_ ne $me } @{ $body->{node_ids} };
        return {};
    },
    topology  => sub { {} },
    broadcast => sub { learn($_[0]{message}); return {} },
    read      => sub { { messages => [map { $_ + 0 } keys %seen] } },
    gossip    => sub {
        my ($body, $src) = @_;
        learn(@{ $body->{values} });
        send_to($src, type => 'gossip_ok', values => $body->{values});
        return;
    },
    gossip_ok => sub {
        my ($body, $src) = @_;
        delete @{ $unacknowledged{$src} }{ @{ $body->{values} } };
        return;
    },
);

sub handle {
    my $message = decode_json($_[0]);
    my ($src, $body) = @$message{qw(src body)};
    my $reply = $handlers{ $body->{type} }->($body, $src) or return;
    send_to($src, type => "$body->{type}_ok", in_reply_to => $body->{msg_id}, %$reply);
}

my ($input, $buffer, $next) = (IO::Select->new(\*STDIN), '', time + 0.2);
while (1) {
    my $left = $next - time;
    if ($left <= 0) {
        $next += 0.2;
        next if $flood;
        gossip($_, keys %{ $unacknowledged{$_} }) for keys %unacknowledged;
    }
    elsif ($input->can_read($left)) {
        sysread(STDIN, $buffer, 65_536, length $buffer) or last;
        handle($1) while $buffer =~ s/^(.*)\n//;
    }
}
