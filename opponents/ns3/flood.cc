// Floods packets over ns-3's 802.11b, on movements that Spinglass's simulator wrote: a check of that
// simulator's air. It links with ns-3, which is under the GPL, and is no part of any package.
//
// Usage: flood TRACE NODES RANGE FIRST_SECOND PACKETS. Prints the packets that each node got.

#include <iostream>
#include <set>
#include <string>
#include <vector>

#include "ns3/core-module.h"
#include "ns3/mobility-module.h"
#include "ns3/network-module.h"
#include "ns3/wifi-module.h"

using namespace ns3;

namespace {

// A sealed and signed packet with 64 bytes of payload, and the headers of IP and UDP.
constexpr uint32_t kBytes = 177 + 28;
// The EtherType for experiments.
constexpr uint16_t kProtocol = 0x88b5;

std::vector<std::set<uint32_t>> got;
Ptr<UniformRandomVariable> dice;

void Send(Ptr<NetDevice> device, uint32_t number) {
  got[device->GetNode()->GetId()].insert(number);
  auto packet = Create<Packet>(reinterpret_cast<uint8_t *>(&number), sizeof number);
  packet->AddPaddingAtEnd(kBytes - sizeof number);
  device->Send(packet, device->GetBroadcast(), kProtocol);
}

bool Receive(Ptr<NetDevice> device, Ptr<const Packet> packet, uint16_t, const Address &) {
  uint32_t number = 0;
  packet->CopyData(reinterpret_cast<uint8_t *>(&number), sizeof number);
  if (got[device->GetNode()->GetId()].insert(number).second) {
    Simulator::Schedule(Seconds(dice->GetValue(0, 0.02)), &Send, device, number);
  }
  return true;
}

NetDeviceContainer Radios(const NodeContainer &nodes, double range) {
  YansWifiChannelHelper air;
  air.SetPropagationDelay("ns3::ConstantSpeedPropagationDelayModel");
  air.AddPropagationLoss("ns3::RangePropagationLossModel", "MaxRange", DoubleValue(range));
  YansWifiPhyHelper radio;
  radio.SetChannel(air.Create());
  WifiMacHelper access;
  access.SetType("ns3::AdhocWifiMac");
  WifiHelper wifi;
  wifi.SetStandard(WIFI_STANDARD_80211b);
  const StringValue rate("DsssRate2Mbps");
  wifi.SetRemoteStationManager("ns3::ConstantRateWifiManager", "DataMode", rate, "NonUnicastMode", rate);
  return wifi.Install(radio, access, nodes);
}

}  // namespace

int main(int count, char **words) {
  if (count != 6) {
    std::cerr << "usage: flood TRACE NODES RANGE FIRST_SECOND PACKETS\n";
    return 2;
  }
  NodeContainer nodes(std::stoul(words[2]));
  Ns2MobilityHelper(words[1]).Install();
  got.resize(nodes.GetN());
  dice = CreateObject<UniformRandomVariable>();
  const auto radios = Radios(nodes, std::stod(words[3]));
  for (uint32_t node = 0; node < radios.GetN(); node++) {
    radios.Get(node)->SetReceiveCallback(MakeCallback(&Receive));
  }
  for (uint32_t number = 0; number < std::stoul(words[5]); number++) {
    Simulator::Schedule(Seconds(std::stod(words[4]) + 0.2 * number), &Send, radios.Get(0), number);
  }
  Simulator::Run();
  Simulator::Destroy();
  for (const auto &numbers : got) std::cout << numbers.size() << "\n";
}
