// A node for the broadcast challenges. A timer sends each peer its unacknowledged values.
// With --flood, the node sends each value once, without retries.
#:property PublishAot=false
using System.Text.Json;
using System.Text.Json.Nodes;

var flood = args.Contains("--flood");
var gate = new Lock();
var me = "";
var seen = new SortedSet<int>();
var unacknowledged = new Dictionary<string, SortedSet<int>>();
Timer? timer = null;

void Send(string dest, object body) =>
    Console.WriteLine(JsonSerializer.Serialize(new { src = me, dest, body }));

void Gossip(string peer, IReadOnlyCollection<int> values)
{
    if (values.Count > 0) Send(peer, new { type = "gossip", values });
}

void GossipToAll(object? _)
{
    lock (gate)
    {
        foreach (var (peer, missing) in unacknowledged) Gossip(peer, missing);
    }
}

void Learn(IEnumerable<int> values)
{
    var fresh = values.Where(seen.Add).ToList();
    foreach (var (peer, missing) in unacknowledged)
    {
        missing.UnionWith(fresh);
        if (flood) Gossip(peer, fresh);
    }
}

void Handle(string src, JsonNode body)
{
    var type = (string)body["type"]!;
    var values = body["values"]?.AsArray().GetValues<int>().ToList() ?? [];
    var reply = new JsonObject { ["type"] = type + "_ok", ["in_reply_to"] = (int?)body["msg_id"] };
    switch (type)
    {
        case "init":
            me = (string)body["node_id"]!;
            foreach (var node in body["node_ids"]!.AsArray().GetValues<string>())
            {
                if (node != me) unacknowledged[node] = [];
            }
            if (!flood) timer = new Timer(GossipToAll, null, 200, 200);
            break;
        case "broadcast":
            Learn([(int)body["message"]!]);
            break;
        case "read":
            reply["messages"] = JsonSerializer.SerializeToNode(seen);
            break;
        case "gossip":
            Learn(values);
            Send(src, new { type = "gossip_ok", values });
            return;
        case "gossip_ok":
            unacknowledged[src].ExceptWith(values);
            return;
    }
    Send(src, reply);
}

while (Console.ReadLine() is { } line)
{
    var message = JsonNode.Parse(line)!;
    lock (gate) Handle((string)message["src"]!, message["body"]!);
}
